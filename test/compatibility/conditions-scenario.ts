import type { Observation } from '../../src/core/alerts/news.ts';

/** A cluster in which every lasting condition is wrong in the polls 1 to 9, and well before and after. */

const START = 1_795_000_000;
const DAY = 86_400;
const NODES = ['pve', 'backup'];

export const FIRST_POLL_AFTER_UPGRADE = 6;
export const FIRST_HEALTHY_POLL = 10;

/** `see` and `passTime` are the detectors of any release. */
export function playPoll(poll: number, see: (answer: Observation) => void, passTime: (at: number) => void): void {
  const at = START + poll * 60;
  const isWell = poll === 0 || poll >= FIRST_HEALTHY_POLL;
  const answer = (endpoint: string, data: unknown) =>
    see({ cluster: 'off', via: 'pve', status: 200, at, endpoint, data });
  const guest = (vmid: number, state: string) => ({
    type: 'qemu',
    vmid,
    node: 'pve',
    status: isWell ? 'running' : state,
  });
  const members = NODES.map((name, index) => ({ type: 'node', name, nodeid: index + 1, online: 1 }));
  const votes = NODES.map((name) => ({ name, quorum_votes: isWell ? 1 : 2 }));
  const links = [true, isWell].map((connected, link) => ({ link, peers: [{ nodeid: 2, connected }] }));
  const job = { id: 'nightly', storage: 'nas', vmid: isWell ? '404,502' : '404', enabled: 1, schedule: '02:00' };
  const archive = { volid: 'nas:backup/404', vmid: 404, ctime: isWell ? at : START - 9 * DAY };
  const mail = { title: 'Renewal', message: 'error', severity: 'info', fields: { type: 'acme', hostname: 'pve' } };

  passTime(at);
  answer('/cluster/status', [{ type: 'cluster', quorate: 1 }, ...members]);
  answer('/cluster/resources', [guest(404, 'stopped'), guest(502, 'io-error')]);
  answer('/nodes/pve/qemu/404/config', { onboot: 1 });
  answer('/nodes/backup/netstat', isWell ? [] : [{ vmid: '502', dev: 'net0', in: '1', out: '2' }]);
  answer('/cluster/config/nodes', votes);
  answer('/cluster/config/qdevice', { State: isWell ? 'Connected' : 'Disconnected' });
  answer('ssh:quorum.facts', { pve: { quorate: true, links } });
  answer('/nodes/pve/certificates/info', [{ filename: 'pveproxy-ssl.pem', notafter: START + (isWell ? 90 : 9) * DAY }]);
  answer('/cluster/backup', [job]);
  answer('/cluster/backup-info/not-backed-up', isWell ? [] : [{ vmid: 502 }]);
  if (poll > 0) answer('/nodes/pve/storage/nas/content?content=backup', [archive]);
  if (poll === 1) answer('/hooks/pve/off', JSON.stringify({ ...mail, timestamp: at }));
}
