import { beforeEach, expect, test } from 'vitest';
import { awaitedLater } from '../../support/awaited-later.ts';
import { until } from './asking.ts';
import { type Container, container } from './container.ts';
import { machine, refusal } from './machine.ts';

/** What Proxmox does to a container succeeds while the bot reads inside it. */

const vmid = 710;
const CGROUP = `/sys/fs/cgroup/lxc/${vmid}`;
const STATE = `lxc-info -n ${vmid} -s -H`;
let ct: Container;

beforeEach(async () => {
  ct = await container(vmid);
  await ct.start();
}, 600_000);

const readUsers = () => machine.ask('ct.users', { vmid });
const failingRead = () => refusal(readUsers());

/** The first command of the read is `cat`. */
const replaceCat = (body: string) =>
  machine.put(`${ct.root}/usr/local/bin/cat`, `#!/bin/sh\n${body}\nexec /bin/cat "$@"\n`, '0755');

/** Runs the script on the node once the read is inside. The read goes on when the file `/go` exists. */
async function duringRead<T>(begin: () => Promise<T>, script: string) {
  await replaceCat(': > /tmp/reading; until [ -e /go ]; do sleep 0.2; done');
  const read = awaitedLater(begin());
  const printed = await machine.sh(`${until(`[ -e ${ct.root}/tmp/reading ]`)}\n${script}`);
  return { read, printed: printed.trim() };
}

test('a freeze, a snapshot and a thaw succeed, and so does the read', async () => {
  const { read, printed } = await duringRead(
    readUsers,
    `
    lxc-freeze -n ${vmid}; ${STATE}
    zfs snapshot ${ct.dataset}@during
    lxc-unfreeze -n ${vmid}; ${STATE}
    : > ${ct.root}/go; ls ${ct.root}/.zfs/snapshot`,
  );
  expect(printed.split('\n')).toEqual(['FROZEN', 'RUNNING', 'during']);
  expect(await read).toMatchObject({ vmid, users: [] });
});

test('a freeze that outlasts the read fails only the read, which leaves no process behind', async () => {
  const { read, printed } = await duringRead(failingRead, `lxc-freeze -n ${vmid}; ${STATE}`);
  expect(printed).toBe('FROZEN');
  expect((await read).why).toContain('it took too long');
  expect(await machine.sh(`lxc-unfreeze -n ${vmid}; ${STATE}`)).toContain('RUNNING');
  await machine.until(`[ $(cat $(find ${CGROUP} -name cgroup.procs) | wc -l) = 1 ]`);
});

test('a stop succeeds and frees the disk, and the read fails instead of finding nobody', async () => {
  const { read, printed } = await duringRead(failingRead, `pct stop ${vmid}; ${STATE}`);
  expect(printed).toBe('STOPPED');
  expect((await read).what).toContain('the users of CT 710 are unknown');
  await machine.sh(`zfs unmount ${ct.dataset}; zfs mount ${ct.dataset}`);
});

test('a container that runs out of memory loses the read, and not its own largest process', async () => {
  const holdsMemory = 'my $held = "x"; $held x= 60e6; open my $pid, ">", "/tmp/pid"; print $pid $$; close $pid; sleep';
  await ct.sh(`setsid perl -e '${holdsMemory}' < /dev/null > /dev/null 2>&1 &\n${until('[ -s /tmp/pid ]')}`);
  await replaceCat('exec tail /dev/zero');
  await machine.sh(`echo $(($(cat ${CGROUP}/memory.current) + 20000000)) > ${CGROUP}/memory.max`);
  await failingRead();
  expect(await machine.sh(`echo max > ${CGROUP}/memory.max; cat ${CGROUP}/memory.events`)).toMatch(/^oom_kill [1-9]/m);
  expect(await ct.sh('grep State "/proc/$(< /tmp/pid)/status"')).toContain('sleeping');
});
