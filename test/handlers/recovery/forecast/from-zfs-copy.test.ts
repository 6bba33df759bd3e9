import { expect, test } from 'vitest';
import { answerOf } from '../../../support/commands/call-command.ts';
import { alertsWith, sentDisk } from '../../../support/commands/fake-copies.ts';
import { linesIn, markdownOf, partOf, world } from '../sample-cluster.ts';

test.each([
  ['another node', 'ovh4'],
  ['a machine outside the cluster', 'vault'],
])('a copy by syncoid on %s starts a guest, also when its node is away already', async (_, host) => {
  const four = world();
  four.guests = four.guests.map((one) => ({ ...one, volumes: one.volumes?.map((disk) => ({ ...disk, size: '8G' })) }));
  const alerts = alertsWith({ 117: { node: 'ovh2', disks: [sentDisk(117, host)] } });
  const down = { ...four, nodes: four.nodes.map((node) => (node.name === 'ovh2' ? { ...node, online: false } : node)) };
  const newest = `"$(zfs list -H -t snapshot -s createtxg -o name 'rpool/copies/ct 117' | tail -n 1)"`;
  const brings =
    host === 'vault'
      ? `ssh root@192.0.2.9 'zfs send ${newest.replaceAll("'", "'\\''")}' | zfs receive -o acltype=posixacl -o xattr=sa -o QUOTA`
      : `zfs clone -o acltype=posixacl -o xattr=sa -o QUOTA ${newest}`;
  const ofConfig = `$(grep -m 1 '^rootfs:' /etc/pve/nodes/*/lxc/117.conf | grep -oP 'size=\\K[1-9][^,]*' || echo none)`;
  for (const cluster of [four, down]) {
    const quota = cluster === four ? 'refquota=8G' : `"refquota=${ofConfig}"`;
    const page = partOf(markdownOf(await answerOf('recovery plan', {}, cluster, { alerts })), 'If ovh2 fails');
    expect(page).toContain(`(ZFS copy in ${host}:rpool/copies/ct 117, made Sun 15 Nov 13:02) First switch off the job`);
    const hold = 'rpool/data/subvol-117-disk-0@against-sender';
    const holds = host === 'vault' ? '' : ` zfs snapshot ${hold} && zfs hold against-sender ${hold} &&`;
    expect(linesIn(page)[0]).toContain(
      `${brings.split('QUOTA').join(quota)} rpool/data/subvol-117-disk-0 &&${holds}\n  mv /etc/pve/nodes/ovh2/lxc/117.conf`,
    );
  }
});
