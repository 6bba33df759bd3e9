import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { openTestNode } from './test-node.ts';

/** The real program among these files, for one test: a path is the machine's, any other name a shell script among its tools. */
export function nodeWith(files: Record<string, string>, settings: Record<string, unknown> = {}) {
  const node = openTestNode(settings);
  for (const [name, text] of Object.entries(files)) {
    const isTool = !name.startsWith('/');
    const path = join(node.folder, isTool ? 'tools' : 'machine', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, isTool ? `#!/bin/sh\n${text}\n` : text, { mode: 0o755 });
  }
  return async (question: string) =>
    (await node.ask('system.facts', { ask: { [question]: {} } })).answer.result.answers[question];
}

/** A line of /proc/self/mountinfo, after proc(5). */
export const mounted = (path: string, type = 'nfs4', source = '10.0.0.9:/export', options = 'rw,hard'): string =>
  `90 25 0:50 / ${path.replaceAll(' ', '\\040')} rw,relatime shared:7 - ${type} ${source} ${options}\n`;
