import { expect, test } from 'vitest';
import {
  breaking,
  eachTestHasNode,
  failing,
  type Given,
  GONE,
  give,
  inContainer,
  link,
  resultOf,
  STOPPED,
} from '../scenario.ts';

/** A question that cannot be answered says so, and gives no facts that would look like a healthy node. */
eachTestHasNode({});

const vmid = 103;
const storages = (text: string): Given => ({ 'machine/etc/pve/storage.cfg': text });
const externalCephs = (count: number) =>
  storages(Array.from({ length: count }, (_, at) => `rbd: ceph${at}\n\tmonhost 192.0.2.${at}\n`).join('\n'));
const shares = (count: number): Given => ({
  'machine/proc/self/mountinfo': Array.from(
    { length: count },
    (_, at) => `9 8 0:50 / /mnt/${at} rw - nfs4 nas:/${at} rw\n`,
  ).join(''),
});
const agentSaying = (answer: string): Given => ({
  'machine/etc/pve/qemu-server/103.conf': 'agent: 1\n',
  'tools/qm': `echo '${answer}'`,
});
const ARC = 'machine/proc/spl/kstat/zfs/arcstats';
const HALF_LINK: Given = {
  'machine/etc/corosync/corosync.conf': '',
  'tools/corosync-cmapctl': 'echo "stats.knet.node2.link0.connected (u8) = 1"',
};
const SERVERS = Array.from({ length: 1001 }, (_, at) => `server { server_name s${at}.example.org; }`);

// biome-ignore format: this is a table
test.each<[question: string, state: string, why: string, given: Given, args?: object]>([
  ['arc', 'absent', 'ZFS is not loaded', {}],
  ['arc', 'failed', 'arcstats has no size', { [ARC]: 'hits 4 1\n' }],
  ['arc', 'failed', 'is too large', { [ARC]: `size 4 1\n${' '.repeat(4 * 2 ** 20)}` }],
  ['arc', 'failed', 'symbolic links', { [ARC]: link('arcstats') }],
  ['arc', 'failed', 'locks: ', breaking('sysopen', 'locks/question-')],
  ['asleep', 'absent', 'smartctl is not installed', {}],
  ['backups', 'failed', 'no list of backups', { 'tools/pvesh': 'echo {}' }, { storage: 'pbs' }],
  ['bonds', 'absent', 'there is no bond', {}],
  ['ceph', 'absent', 'no storage is on an external Ceph', {}],
  ['ceph', 'failed', 'ceph is not installed', externalCephs(1)],
  ['ceph', 'failed', 'more than 16 external', { ...externalCephs(17), 'tools/ceph': '' }],
  ['clock', 'absent', 'chronyc is not installed', {}],
  ['clock', 'failed', 'chronyc failed', { 'tools/chronyc': failing('501 Not authorised') }],
  ['clock', 'failed', 'a form that Bascule does not know', { 'tools/chronyc': 'echo Normal' }],
  ['corosync', 'absent', 'in no cluster', {}],
  ['corosync', 'failed', 'half a link', HALF_LINK],
  ['ovsbonds', 'absent', 'has no bond', { 'tools/ovs-vsctl': `echo '{"data":[]}'` }],
  ['shares', 'absent', 'no list of mounts', {}],
  ['shares', 'failed', 'a line of another form', { 'machine/proc/self/mountinfo': 'nas:/0 on /mnt/0\n' }],
  ['shares', 'failed', 'stat is not installed', shares(1)],
  ['shares', 'failed', 'more than 64 shares', { ...shares(65), 'tools/stat': '' }],
  ['sites', 'failed', 'the proxy does not run', STOPPED, { vmid }],
  ['sites', 'failed', 'did not end', inContainer('nginx', 'exit 124'), { vmid }],
  ['sites', 'failed', 'printed no configuration', inContainer('nginx', 'exit 0'), { vmid }],
  ['sites', 'failed', 'more than 1000 sites', { 'root/etc/nginx/nginx.conf': `http { ${SERVERS.join('')} }` }, { vmid }],
  ['txgs', 'absent', 'there is no ZFS pool', {}],
  ['units', 'failed', 'no list of units', { 'tools/systemctl': 'echo {}' }],
  ['vmaddresses', 'absent', 'not on this node', {}, { vmid }],
  ['vmaddresses', 'failed', 'refuses to tell', agentSaying('{"error":"disabled"}'), { vmid }],
  ['vmaddresses', 'failed', 'does not answer', agentSaying(''), { vmid }],
  ['volumes', 'failed', 'guests: ', { guests: GONE }],
  ['wireguard', 'absent', 'no WireGuard device', { 'tools/wg': '' }],
])('the question %s is %s: %s', async (question, state, why, given, args = {}) => {
  await give(given);
  const { answers } = await resultOf('system.facts', { ask: { [question]: args } });
  expect(answers[question]).toEqual({ state, why: expect.stringContaining(why) });
});

test.each([
  ['monhost', '--admin-daemon'],
  ['username', 'admin --conf'],
])('a %s that Ceph could take for an option never reaches it', async (setting, value) => {
  await give({ ...storages(`rbd: far\n\t${setting} ${value}\n\tmonhost 192.0.2.1\n`), 'tools/ceph': 'echo {}' });
  const { answers } = await resultOf('system.facts', { ask: { ceph: {} } });
  expect(JSON.stringify(answers.ceph)).toContain(`its ${setting} has a form that Bascule does not know`);
});
