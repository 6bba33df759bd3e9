import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, MARKER, node } from '../container.ts';
import { GUEST_IN_CLUSTER, marked, marker, NO_QUORUM, vmid } from '../guest-in-cluster.ts';
import { breaking, eachTestHasNode, expectRefusal, link, type Row } from '../scenario.ts';

describe('ct.unlock', () => {
  eachTestHasContainer();
  const upid = 'UPID:ovh1:00FFFFFF:00000001:5F00000A:vzcreate:103:bot@pve!chatops:';
  const unlock = (extra: object = {}, mode = 'run') =>
    node.ask('ct.unlock', { vmid: 103, marker: MARKER, ...extra }, mode);
  const lockedWith = (text: string) => node.guest(103, text);
  const ended = (id = upid) => {
    mkdirSync(join(node.folder, 'tasks/A'), { recursive: true });
    writeFileSync(join(node.folder, 'tasks/A', id), 'TASK ERROR: received interrupt\n');
  };

  test('takes the lock of a create that carries our marker', async () => {
    lockedWith('#bascule%3Arun-1 made for olga\nhostname: x\nlock: create\n');
    expect((await unlock({}, 'probe')).answer.result.state).toBe('absent');
    expect((await unlock()).answer.result).toMatchObject({
      changed: true,
      evidence: `its description carries ${MARKER}`,
    });
    expect(node.read('guests/103.conf')).not.toContain('lock');
    expect((await unlock({}, 'probe')).answer.result.state).toBe('already');
    expect((await unlock()).answer.result).toMatchObject({ changed: false });
  });

  test('takes a bare lock only with the ended task that left it', async () => {
    lockedWith('lock: create\n');
    expect(expectKind(await unlock(), 'forbidden')).toContain('only the task');
    expect(expectKind(await unlock({ upid }), 'forbidden')).toContain('unknown on this node');
    expect(expectKind(await unlock({ upid: upid.replace(':103:', ':104:') }), 'forbidden')).toContain(
      'did not create this guest',
    );
    ended();
    expect((await unlock({ upid })).answer.result).toMatchObject({ changed: true });
  });

  test('takes a lock beside which Proxmox VE 9.3 has written only the identity', async () => {
    lockedWith('lock: create\nmeta: rtime=1795000000,uid=abcdefghijklmnopqrst\n');
    ended();
    expect((await unlock({ upid })).answer.result).toMatchObject({ changed: true });
  });

  test('leaves a create alone that still runs', async () => {
    lockedWith('#bascule%3Arun-1\nlock: create\n');
    const start = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ')[19]!;
    const hex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');
    const live = `UPID:ovh1:${hex(process.pid)}:${hex(Number(start))}:5F00000A:vzcreate:103:bot@pve!chatops:`;
    writeFileSync(join(node.folder, 'tasks/active'), `${live} 0\n`);
    expect(expectKind(await unlock(), 'conflict')).toContain('still running');
    writeFileSync(join(node.folder, 'tasks/active'), `${live.replace(hex(Number(start)), '00000001')} 0\n`);
    expect((await unlock()).answer.result).toMatchObject({ changed: true });
  });

  test.each([
    ['another marker', '#bascule%3Arun-2\nhostname: x\nlock: create\n'],
    ['our marker as the beginning of another', '#bascule%3Arun-12\nhostname: x\nlock: create\n'],
    ['no marker and a finished config', 'hostname: x\nlock: create\n'],
    ['a setting beside its identity', 'lock: create\nmemory: 512\nmeta: uid=abcdefghijklmnopqrst\n'],
    ['another lock', '#bascule%3Arun-1\nlock: backup\n'],
  ])('refuses a guest with %s', async (_, config) => {
    lockedWith(config);
    ended();
    expectKind(await unlock({ upid }), 'forbidden');
    expect(node.calls()).toEqual([]);
  });
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);

  // biome-ignore format: this is a table
  test.each<Row>([
    ['the lock of a create that pct keeps is not reported as removed', { ...marked('lock: create'), 'tools/pct': NO_QUORUM }, ['ct.unlock', { vmid, marker }], 'refused: pct said: no quorum'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('no lock is removed while the running tasks cannot be read', () =>
    expectRefusal(['ct.unlock', { vmid, marker }], 'unavailable: active cannot be read', {
      ...marked('lock: create'),
      'tasks/active': link('elsewhere'),
    }));

  test('no lock is removed when the list of tasks fails at its end', () =>
    expectRefusal(['ct.unlock', { vmid, marker }], 'unavailable: active cannot be read', {
      ...marked('lock: create'),
      'tasks/active': '',
      ...breaking('close', 'tasks/active'),
    }));
});
