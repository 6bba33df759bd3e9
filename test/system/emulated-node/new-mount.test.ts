import { expect, test } from 'vitest';
import { afterwards } from './asking.ts';
import { CT_ROOT, container } from './container.ts';
import { machine, NODE, refusal } from './machine.ts';

const [vmid, marker, source] = [330, 'bascule:run-1', '/tank/listed'];
const TASKS = '/var/log/pve/tasks';
const CREATE = `UPID:${NODE}:00000001:00000001:6B000000:vzcreate:${vmid}:bascule@pve!bot:`;

test('a new container gets the folders that root has listed, and is not root in them', async () => {
  const ct = await container(vmid);
  afterwards(`rm -rf ${source} ${TASKS}`);
  await machine.sh(`
    mkdir -p ${source}/open ${TASKS}/0; chmod 755 ${source}; chown ${CT_ROOT} ${source}/open
    echo '#${marker}' >> /etc/pve/lxc/${vmid}.conf`);
  const mounts = [
    { name: 'work', source, path: '/desk' },
    { name: 'view', source, path: '/view', readOnly: true },
  ];
  await machine.allowing({ mounts }, async () => {
    const listed = (await machine.ssh.hello(NODE)).allowances!.mounts!;
    const calls = listed.map(({ name, sha256 }) => ({ vmid, marker, name, sha256 }));
    expect(await refusal(machine.ask('ct.mount', calls[0]!))).toMatchObject({ kind: 'forbidden' });
    await machine.sh(`echo '${CREATE} 6B000009 OK' > ${TASKS}/index; echo 'TASK OK' > '${TASKS}/0/${CREATE}'`);
    for (const args of calls) expect(await machine.ask('ct.mount', args)).toMatchObject({ changed: true });
  });

  await ct.start();
  expect(await ct.sh('echo hello > /desk/open/file; cat /view/open/file')).toBe('hello\n');
  expect(await ct.sh('touch /view/open/other /desk/other 2>&1 || true')).toMatch(/Read-only.*Permission denied/s);
  await ct.remove();
  expect(await machine.sh(`stat -c %u ${source}/open/file`)).toBe(`${CT_ROOT}\n`);
});
