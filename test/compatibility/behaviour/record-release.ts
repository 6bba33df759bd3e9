import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { git, unpackCommit } from '../released-commits.ts';
import { PARTS, type Part, type Row, recordingFile } from './recordings.ts';

/**
 * Records what the code of a commit does, with today's recorders and libraries: `npm run record-release -- COMMIT [PART...]`.
 */
const [commit, ...named] = process.argv.slice(2);
const parts = named.length > 0 ? named : [...PARTS];
if (!commit || !parts.every(isPart)) {
  console.error(`Usage: npm run record-release -- COMMIT [${PARTS.join('|')}]...`);
  process.exit(2);
}

const hash = git('rev-parse', '--verify', `${commit}^{commit}`).slice(0, 8);
const [, version] = /^Release (\d+\.\d+\.\d+)$/.exec(git('log', '-1', '--format=%s', hash).trim()) ?? [];
// A commit cannot hold a folder with its own hash. Up to 0.9.0, the recordings came in a later commit.
const release = existsSync(recordingFile(hash, 'commands')) ? hash : (version ?? hash);
const root = unpackCommit(hash, ['.']);
try {
  for (const part of parts) await write(part);
} finally {
  rmSync(root, { recursive: true });
}

async function write(part: Part): Promise<void> {
  const { record } = (await import(`./${part}.ts`)) as { record(root: string): Promise<readonly Row[]> };
  const rows = await record(root);
  const twice = rows.find(({ id }, index) => rows.findIndex((row) => row.id === id) !== index);
  if (twice) throw new Error(`${part} has two rows with the id "${twice.id}"`);
  const file = recordingFile(release, part);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, rows.map((row) => `${JSON.stringify(row)}\n`).join(''));
  console.log(`${file}: ${rows.length} rows`);
}

function isPart(name: string): name is Part {
  return (PARTS as readonly string[]).includes(name);
}
