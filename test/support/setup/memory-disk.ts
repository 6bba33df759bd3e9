import { chmodSync, readFileSync, statfsSync } from 'node:fs';
import { makeRunFolder } from './run-folder.ts';

const DISK = '/dev/shm';
const ENOUGH = 1024 ** 3;

/**
 * Puts the temporary files of a run of tests into memory, where a machine has such a disk with room, and programs on it
 * may be started. Every bot writes down each step for good before it goes on; on a real disk that was a third of the time.
 */
export default function memoryDisk(): void {
  if (process.env['TMPDIR'] !== undefined || !fits()) return;
  const folder = makeRunFolder(`${DISK}/bascule-test-`);
  // PostgreSQL runs as somebody else.
  chmodSync(folder, 0o755);
  process.env['TMPDIR'] = folder;
}

function fits(): boolean {
  try {
    const mounted = readFileSync('/proc/mounts', 'utf8')
      .split('\n')
      .map((line) => line.split(' '))
      .findLast(([, place]) => place === DISK);
    const { bavail, bsize } = statfsSync(DISK);
    return mounted?.[3] !== undefined && !mounted[3].split(',').includes('noexec') && bavail * bsize >= ENOUGH;
  } catch {
    return false; // not Linux
  }
}
