import { chmodSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, hello, node } from '../container.ts';
import {
  allowing,
  breaking,
  type Call,
  eachTestHasNode,
  expectRefusal,
  type Row,
  STOPPED,
  withMode,
} from '../scenario.ts';
import { OPEN_CONFIG } from '../world.ts';

describe("the node's own config", () => {
  eachTestHasContainer();
  const why = async (request: object = hello): Promise<string> => {
    const { code, answer } = await node.call(request);
    expect([code, answer.error?.kind]).toEqual([4, 'forbidden']);
    return answer.error.why;
  };

  test('that is missing allows nothing', async () => {
    rmSync(join(node.folder, 'bascule-node.json'));
    expect(await why()).toContain('is missing');
  });

  test('that others may write is not obeyed', async () => {
    chmodSync(join(node.folder, 'bascule-node.json'), 0o666);
    expect(await why()).toContain('can be written by others than root');
    chmodSync(join(node.folder, 'bascule-node.json'), 0o664);
    expect(await why()).toContain('can be written by others than root');
  });

  test('that is a symbolic link is not followed', async () => {
    const file = join(node.folder, 'bascule-node.json');
    writeFileSync(`${file}.real`, JSON.stringify(OPEN_CONFIG));
    rmSync(file);
    symlinkSync(`${file}.real`, file);
    expect(await why()).toContain('cannot be read');
  });

  test('that is a folder is not obeyed', async () => {
    rmSync(join(node.folder, 'bascule-node.json'));
    mkdirSync(join(node.folder, 'bascule-node.json'), { mode: 0o755 });
    expect(await why()).toContain('is not a plain file');
  });

  test.each([
    ['no JSON', 'vmids: all', 'is not a JSON object'],
    ['an unknown setting', { ...OPEN_CONFIG, everything: true }, 'an unknown setting'],
    ['another version', { ...OPEN_CONFIG, v: 2 }, 'version 1'],
    ['no list of guests', { v: 1, verbs: [] }, 'no list named vmids'],
    ['no list of verbs', { v: 1, vmids: [] }, 'no list named verbs'],
    ['a verb nobody knows', { ...OPEN_CONFIG, verbs: ['hello', 'ct.destroy'] }, 'does not know: ct.destroy'],
    ['a range that is none', { ...OPEN_CONFIG, vmids: ['200-100'] }, 'no valid range in vmids'],
    ['a star for guests', { ...OPEN_CONFIG, vmids: ['*'] }, 'no valid range in vmids'],
    ['sudo in words', { ...OPEN_CONFIG, sudo: 'no' }, 'neither true nor false'],
    ['a jump account that is a path', { ...OPEN_CONFIG, jump: ['../root'] }, 'jump'],
  ])('with %s allows nothing', async (_, config, said) => {
    node.allow(config);
    expect(await why()).toContain(said);
  });

  test('limits guests and verbs on the side of the node', async () => {
    node.allow({ v: 1, vmids: [103, '110-112'], verbs: ['hello', 'zfs.snapshots'] });
    const ask = (verb: string, vmid: number) => node.ask(verb, { vmid });
    expect((await ask('zfs.snapshots', 104)).answer.error.why).toBe('this node does not allow guest 104');
    expect((await ask('zfs.snapshots', 113)).answer.error.kind).toBe('forbidden');
    expect((await ask('ct.users', 103)).answer.error.why).toBe('this node does not allow ct.users');
    for (const vmid of [103, 110, 111, 112])
      expect((await ask('zfs.snapshots', vmid)).answer.error.kind).not.toBe('forbidden');
  });
});

describe('guards', () => {
  eachTestHasNode({ ...STOPPED });

  const vmid = 103;
  const FEATURES: Call = ['ct.features', { vmid, nesting: true }];
  const CONFIG = '$NODE/bascule-node.json';

  // biome-ignore format: this is a table
  test.each<Row>([
    ['the guest below a range is outside of it', allowing({ vmids: ['104-199'] }), FEATURES, 'forbidden: does not allow guest 103'],
    ['the guest above a range is outside of it', allowing({ vmids: ['100-102'] }), FEATURES, 'forbidden: does not allow guest 103'],
    ['a config that its group may write allows nothing', { 'bascule-node.json': withMode(0o664, () => {}) }, FEATURES, 'forbidden: can be written by others'],
    ['a config that is read only in part allows nothing', breaking('sysread', CONFIG), FEATURES, 'unavailable: cannot be read'],
    ['a config that fails when it is closed allows nothing', breaking('close', CONFIG), FEATURES, 'forbidden: cannot be read'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
