import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { quoteArgs } from '../../../adapters/ssh/quote.ts';
import { addressOf, install, start } from './start.ts';

// Keeps one machine running until Ctrl-C, for writing tests: node test/system/emulated-node/keep.ts FOLDER
const [name] = process.argv.slice(2);
if (!name) throw new Error('Name a new folder for the keys and the address of the machine.');
const folder = resolve(name);
mkdirSync(folder, { mode: 0o700 });
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit());

await start(folder);
await install(folder);

const options = [
  `UserKnownHostsFile=${join(folder, 'known_hosts')}`,
  'StrictHostKeyChecking=accept-new',
  'IdentitiesOnly=yes',
  'LogLevel=ERROR',
].flatMap((option) => ['-o', option]);
const login = ['-F', 'none', '-i', join(folder, 'root'), '-p', String(addressOf(folder).port), 'root@127.0.0.1'];
const shell = join(folder, 'ssh');
writeFileSync(shell, `#!/bin/sh\nexec ${quoteArgs(['ssh', ...options, ...login])} "$@"\n`, { mode: 0o700 });
console.log(`A root shell: ${shell}\nTests on it:  BASCULE_NODE_MACHINE=${folder} npm run test:node -- FILE`);
