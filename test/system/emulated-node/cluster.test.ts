import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { afterwards, expectAnswer, expectFacts, told, until } from './asking.ts';
import { container, removal } from './container.ts';
import { cutSend, fill } from './cut-send.ts';
import { machine, refusal } from './machine.ts';

/**
 * Real corosync: this node, ovh1 in a network namespace, two links between them, and a QDevice. Proxmox's cluster file
 * system is not here, so the tests write what it would tell into /etc/pve/.members. Each goes on from the one before.
 */

const vmid = 706;
const OVH1 = 'ip netns exec ovh1';
const GUEST_ADDRESS = '10.0.0.76';
const peer = (id: number) => `
  node {
    name: ovh${id}
    nodeid: ${id}
    ring0_addr: 10.0.0.${id}
    ring1_addr: 10.0.1.${id}
  }`;
const link = (number: number) => `
  interface {
    linknumber: ${number}
    knet_ping_interval: 500
    knet_ping_timeout: 5000
  }`;
const COROSYNC = `
totem {
  version: 2
  cluster_name: off
  token: 8000
  consensus: 9600
  ${link(0)}${link(1)}
}
system {
  sched_rr: no
}
nodelist {${peer(1)}${peer(2)}
}
quorum {
  provider: corosync_votequorum
  device {
    model: net
    votes: 1
    net {
      host: 127.0.0.1
      tls: off
      algorithm: ffsplit
    }
  }
}`;

/** The status ends with 2 without quorum. */
const quorumSays = (line: string) => until(`{ corosync-quorumtool -s || true; } | grep -E '${line}'`);

/** The cluster file system misses ovh1. */
function members(quorate: 0 | 1) {
  const nodelist = { ovh1: { id: 1, online: 0, ip: '10.0.0.1' }, ovh2: { id: 2, online: 1, ip: '10.0.0.2' } };
  return machine.put('/etc/pve/.members', JSON.stringify({ nodename: 'ovh2', cluster: { quorate }, nodelist }));
}

const lost = { vmid, type: 'lxc', from: 'ovh1' };
const back = { vmid, type: 'lxc', to: 'ovh1' };
const volume = `subvol-${vmid}-disk-0`;
const beginReceive = () => cutSend(vmid, volume, `__replicate_${vmid}-0_1795000000__`, fill(`/rpool/data/${volume}/a`));

beforeAll(async () => {
  const { dataset } = await container(vmid, { system: 'none', address: GUEST_ADDRESS });
  await machine.put('/etc/corosync/corosync.conf', COROSYNC);
  await machine.sh(`cp /etc/corosync/corosync.conf /etc/pve/
    mv /etc/pve/lxc/${vmid}.conf /etc/pve/nodes/ovh1/lxc/
    zfs snapshot ${dataset}@__replicate_${vmid}-0_1795000000__
    ip netns add ovh1; ${OVH1} ip link set lo up
    for ring in 0 1; do
      ip link add ring$ring up type veth peer name ring$ring netns ovh1
      ip address add 10.0.$ring.2/24 dev ring$ring
      ${OVH1} ip address add 10.0.$ring.1/24 dev ring$ring; ${OVH1} ip link set ring$ring up
    done`);
});
afterAll(() =>
  machine.sh(`systemctl kill --signal KILL ring-ovh1 ring-ovh2 qdevice qnetd || true
    ip link delete ring0; ip link delete ring1; ip netns delete ovh1
    rm -f /etc/corosync/corosync.conf /etc/pve/corosync.conf /etc/pve/.members
    ${removal(vmid)}`),
);

test('without corosync the quorum is unknown', async () => {
  expect(await told('quorum/stopped', 'quorum.facts', {})).toMatchObject({ kind: 'unavailable' });
  await expectAnswer('corosync/stopped', 'corosync', {}, { state: 'failed' });
});

describe('with both nodes', () => {
  const links = (...connected: boolean[]) =>
    connected.map((is, number) => ({ link: number, peers: [{ nodeid: 1, connected: is }] }));

  test('all three votes count, and both links carry', async () => {
    const run = 'systemd-run --collect --unit';
    await machine.sh(`mkdir -p /run/corosync-qnetd /run/corosync-qdevice
      ${run} qnetd corosync-qnetd -f -s off -l 127.0.0.1
      ${run} ring-ovh2 corosync -f
      ${run} ring-ovh1 ${OVH1} unshare --uts --mount sh -c \\
        'hostname ovh1; mount -t tmpfs none /run; mount -t tmpfs none /var/lib/corosync; exec corosync -f'
      ${quorumSays('^Nodes: +2')}
      ${run} qdevice corosync-qdevice -f
      ${quorumSays('^Total votes: +3')}
      ${until('! corosync-cfgtool -s | grep disconnected')}`);
    const facts = await told('quorum/healthy', 'quorum.facts', {});
    expect(facts).toMatchObject({ quorate: true, expected: 3, total: 3, needed: 2, links: links(true, true) });
    expect(facts.members).toMatchObject([{ nodeid: 1 }, { nodeid: 2, local: true }, { nodeid: 0, votes: 1 }]);
    const carrying = { cut: 0, microseconds: expect.any(Number) };
    await expectFacts('corosync/healthy', 'corosync', {}, [carrying, carrying]);
  });

  test('a link that is cut is told, and the quorum holds', async () => {
    await machine.sh(`${OVH1} ip address flush ring1; ${until('corosync-cfgtool -s | grep disconnected')}`);
    expect(await told('quorum/link-cut', 'quorum.facts', {})).toMatchObject({ total: 3, links: links(true, false) });
    await expectFacts('corosync/link-cut', 'corosync', {}, [{ cut: 0 }, { cut: 1, microseconds: null }]);
  });

  test('no guest is taken from a node that corosync has, though the cluster file system misses it', async () => {
    await members(1);
    expect(await told('guest/lost-member', 'guest.lost', lost)).toMatchObject({ member: true });
    const refused = await told('guest/adopt-member', 'guest.adopt', lost);
    expect(refused).toMatchObject({ kind: 'conflict', why: 'ovh1 is a member of the cluster' });
  });

  test('a receive from that node is not ended', async () => {
    await beginReceive();
    expect(await told('receives/end-member', 'receive.end', { vmid })).toMatchObject({ kind: 'conflict' });
    await machine.sh(`zfs list rpool/data/${volume}/%recv`);
  });
});

describe('when ovh1 has left', () => {
  test('the QDevice keeps the quorum', async () => {
    await machine.sh(`systemctl kill --signal KILL ring-ovh1
      ${quorumSays('^Nodes: +1')}
      ${quorumSays('^Quorate: +Yes')}`);
    expect(await told('quorum/node-lost', 'quorum.facts', {})).toMatchObject({ quorate: true, total: 2 });
    const facts = await told('guest/lost', 'guest.lost', lost);
    expect(facts).toMatchObject({ member: false, config: { hostname: `ct${vmid}` } });
  });

  test('the receive of its guest is ended', async () => {
    await beginReceive();
    expect(await told('receives/end-lost', 'receive.end', { vmid })).toMatchObject({ changed: true });
  });

  test('its guest is taken over only when neither it nor the guest answers a ping', async () => {
    const node = await told('guest/adopt-node-answers', 'guest.adopt', lost);
    expect(node.why).toBe('ovh1 still answers at 10.0.0.1, so its guests may run');
    await machine.sh(`${OVH1} ip address flush ring0; ${OVH1} ip address add ${GUEST_ADDRESS}/24 dev ring0`);
    const guest = await told('guest/adopt-guest-answers', 'guest.adopt', lost);
    expect(guest.why).toBe(`${GUEST_ADDRESS} still answers, the address of guest ${vmid}`);
    await machine.sh(`${OVH1} ip address flush ring0`);
    expect(await told('guest/adopt', 'guest.adopt', lost)).toEqual({ vmid, node: 'ovh2', changed: true });
    await machine.sh(`test -f /etc/pve/lxc/${vmid}.conf`);
  });

  test('the guest is given back only while ZFS says that nothing was written here', async () => {
    const dataset = `rpool/data/subvol-${vmid}-disk-0`;
    await machine.sh(`echo new > /${dataset}/file; zpool sync rpool`);
    const refused = await told('guest/return-written', 'guest.return', back);
    expect(refused).toMatchObject({ kind: 'conflict', why: expect.stringContaining('bytes were written') });
    await machine.sh(`zfs rollback ${dataset}@__replicate_${vmid}-0_1795000000__`);
    expect(await told('guest/return', 'guest.return', back)).toEqual({ vmid, node: 'ovh1', changed: true });
  });

  test('its config is set aside twice without overwriting, and swapped back with its firewall rules', async () => {
    const [there, here, rules] = [
      `/etc/pve/nodes/ovh1/lxc/${vmid}.conf`,
      `/etc/pve/lxc/${vmid}.conf`,
      `/etc/pve/firewall/${vmid}.fw`,
    ];
    afterwards(`rm -f ${there}.kept-* ${here}.kept-* ${rules}`);
    const read = () => machine.ask('guest.lost', { ...lost, aside: true });
    await machine.sh(`mkdir -p /etc/pve/firewall; echo newest > ${rules}`);
    const { digest: first } = await read();
    await machine.sh(`${OVH1} ip address add ${GUEST_ADDRESS}/24 dev ring0`);
    const heard = await refusal(machine.ask('guest.adopt', { ...lost, aside: first }));
    expect(heard.why).toContain(`${GUEST_ADDRESS} still answers`);
    await machine.sh(`${OVH1} ip address flush ring0`);
    expect(await machine.ask('guest.adopt', { ...lost, aside: first })).toMatchObject({ changed: true });

    await machine.sh(`test ! -e ${there}; { echo '#second outage'; cat ${there}.kept-1; } > ${there}`);
    const { digest: second } = await read();
    await machine.ask('guest.adopt', { ...lost, aside: second });
    expect((await read()).kept).toMatchObject([{ digest: second }, { digest: first }]);

    await machine.sh(`{ echo '#restored'; cat ${there}.kept-1; } > ${here}; echo older > ${rules}`);
    for (const changed of [true, false])
      expect(await machine.ask('guest.return', { ...back, aside: first })).toMatchObject({ changed });
    expect(await read()).toMatchObject({ digest: first, kept: [{ digest: second }] });
    const left = await machine.sh(`test ! -e ${here}; head -qn 1 ${here}.kept-1 ${here}.kept-1.fw ${rules}`);
    expect(left.trim().split('\n')).toEqual(['#restored', 'older', 'newest']);
  });

  test('without the QDevice there is no quorum, and no guest is taken over', async () => {
    await machine.sh(`systemctl stop qnetd; ${quorumSays('^Quorate: +No')}`);
    expect(await told('quorum/lost', 'quorum.facts', {})).toMatchObject({ quorate: false, blocked: true, total: 1 });
    await members(0);
    expect(await told('guest/adopt-no-quorum', 'guest.adopt', lost)).toMatchObject({ why: 'ovh2 has no quorum' });
  });
});
