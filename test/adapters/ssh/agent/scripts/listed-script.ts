import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { allow, real } from '../both.ts';
import { listedScript } from '../listed-scripts.ts';

export const tool = (name: string) => join(real.folder, 'tools', name);
export const ask = async (args: object, mode = 'run') => {
  const { answer } = await real.ask('script.run', args, mode);
  return answer.result ?? answer.error;
};
export function list(body: string, more: Parameters<typeof listedScript>[2] = {}) {
  const { entry, args } = listedScript('purge', body, more);
  allow({ siteScripts: [entry] });
  mkdirSync(tool(''), { recursive: true });
  writeFileSync(tool('sh'), '#!/bin/sh\nexec /bin/sh "$@"\n', { mode: 0o755 });
  return args;
}
