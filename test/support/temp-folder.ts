import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Makes a folder that is deleted when the test ends. */
export function openTempFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => join(folder, name);
  function put(name: string, content: string | Uint8Array, mode = 0o600): string {
    mkdirSync(dirname(at(name)), { recursive: true });
    writeFileSync(at(name), content, { mode });
    return at(name);
  }
  return { folder, at, put, read: (name: string) => readFileSync(at(name), 'utf8') };
}
