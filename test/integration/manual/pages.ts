import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const root = new URL('../../..', import.meta.url).pathname;

export const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** The manual: what somebody reads who installs or uses the bot. */
export const MANUAL = [
  'README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.md'))
    .map((file) => `docs/${file}`),
];

/** Every page of the repository that people read. */
export const PAGES = [
  ...MANUAL,
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  ...globSync('{src,handlers,policies,adapters}/**/README.md', { cwd: root }),
];
