import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, node, openInstead, result } from './container.ts';

eachTestHasContainer();

describe('commands', () => {
  test('see none of the caller’s environment', async () => {
    await result('ct.users', { vmid: 103 });
    for (const { env } of node.calls()) expect(Object.keys(env).sort()).toEqual(['LANG', 'LC_ALL', 'PATH']);
  });

  test('run inside with a time limit of their own and without the node’s environment', async () => {
    await result('ct.users', { vmid: 103 });
    for (const { argv } of node.calls())
      expect(argv.slice(0, 7)).toEqual(['-n', '103', '--clear-env', '--', 'timeout', '-k', '5']);
  });

  test('that say too much are ended', async () => {
    openInstead({ output: 1000 });
    node.guest(103, 'hostname: web\n');
    node.write('root/etc/passwd', 'x'.repeat(100_000));
    node.write('root/etc/shadow', '');
    node.write('root/etc/group', '');
    expect(expectKind(await node.ask('ct.users', { vmid: 103 }), 'refused')).toContain('printed too much');
  });

  test('that hang are ended with everything they started', async () => {
    openInstead({ wait: -9 });
    node.guest(103, 'hostname: web\n');
    writeFileSync(join(node.folder, 'lxc-attach'), '#!/bin/sh\nsleep 300 & echo $! > "$(dirname "$0")/pid"; wait\n', {
      mode: 0o755,
    });
    expect(expectKind(await node.ask('ct.users', { vmid: 103 }), 'refused')).toContain('took too long');
    const pid = Number(node.read('pid'));
    const state = (): string => {
      try {
        return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]![0]!;
      } catch {
        return 'gone';
      }
    };
    // An orphan that init has not collected yet is as dead as one that is gone.
    await expect.poll(state, { timeout: 5000 }).toMatch(/^(Z|X|gone)$/);
  });

  test('answer with escaped control characters only', async () => {
    node.write('root/etc/passwd', 'olga:x:1000:1000:\u001b[31mred\u202e\u0007:/home/olga:/bin/bash\n');
    const { users } = await result('ct.users', { vmid: 103 });
    expect(users[0].note).toBe('\\x1b[31mred\u202e\\x07');
  });
});
