// @ts-check
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** What `dist/` holds of other people's packages. */

/** A start would look up their hundreds of files one by one. What they need comes with them; all others stay outside. */
const BUNDLED = [
  '@slack/bolt',
  'croner',
  'diff',
  'fastest-levenshtein',
  'kysely',
  'luxon',
  'modern-tar',
  'otpauth',
  'pino',
  'undici',
  'ws',
  'yaml',
  'zod',
];

/** Files that load parts which Bascule never calls, and those parts. Bascule has receivers of its own. */
const UNUSED = [
  { by: /@slack\/bolt\/dist\/(index|App)\.js$/, parts: /^(\.\/receivers\/.+|@slack\/oauth)$/ },
  {
    by: /undici\/index\.js$/,
    parts: /^\.\/lib\/(mock|cache|interceptor|web|dispatcher\/(?!(agent|client|pool|dispatcher)$))/,
  },
  { by: /undici\/lib\/(core|dispatcher)\//, parts: /^\.\.\/web\// },
];

/** What works of undici without those parts. */
const OF_UNDICI = [
  'Agent',
  'Client',
  'Pool',
  'buildConnector',
  'errors',
  'getGlobalDispatcher',
  'request',
  'setGlobalDispatcher',
];

/** Faster C for `ws`, which it uses where somebody has installed it. */
const OPTIONAL = ['bufferutil', 'utf-8-validate'];

const withSlashes = (/** @type {string} */ path) => path.replaceAll('\\', '/');
const ours = withSlashes(join(import.meta.dirname, '..'));

/** The folder of the package that a file belongs to; nothing for our own. */
function packageOf(/** @type {string} */ file) {
  const folder = /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(withSlashes(file))?.[0];
  return folder === ours ? undefined : folder;
}

/** @param {string} id @param {string | undefined} importer */
export const isExternal = (id, importer = '') =>
  OPTIONAL.includes(id) || (/^[@a-z]/.test(id) && !BUNDLED.includes(id) && !packageOf(importer));

/** @type {import('rolldown').Plugin} */
export const withoutUnused = {
  name: 'without-unused',
  resolveId: (id, importer = '') =>
    UNUSED.some(({ by, parts }) => parts.test(id) && by.test(withSlashes(importer))) ? `\0unused:${id}` : null,
  transform(code, id) {
    // Node's HTTP/2 is loaded once a server speaks it.
    if (withSlashes(id).endsWith('undici/lib/dispatcher/client.js'))
      return { code: code.replace("require('./client-h2.js')", '(...given) => $&(...given)'), map: null };
    const names = /^import \{([^}]+)\} from 'undici'/m.exec(code)?.[1]?.split(',') ?? [];
    const lost = names
      .map((name) => name.trim().split(' ')[0])
      .find((name) => name && name !== 'type' && !OF_UNDICI.includes(name));
    if (lost) throw new Error(`${id}: ${lost} of undici is left out by bin/bundled.js`);
  },
  load(id) {
    if (!id.startsWith('\0unused:')) return null;
    // undici makes one as it is loaded.
    if (id.endsWith('/cachestorage')) return 'exports.CacheStorage = class {};';
    const says = `${id.replace('\0unused:', '')} was left out by bin/bundled.js`;
    return `module.exports = function () { throw new Error(${JSON.stringify(says)}); };`;
  },
};

/**
 * One file for each package that these files come from, named with its version.
 * @param {readonly string[]} files
 * @param {string} to
 */
export function copyLicences(files, to) {
  mkdirSync(to);
  for (const folder of new Set(files.flatMap((file) => packageOf(file) ?? []))) {
    const read = (/** @type {string} */ file) => readFileSync(join(folder, file), 'utf8');
    const { name, version } = JSON.parse(read('package.json'));
    const texts = readdirSync(folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
    if (texts.length === 0) throw new Error(`${name} cannot be bundled: it has no licence file`);
    writeFileSync(join(to, `${name.replace('/', '+')}@${version}`), texts.map(read).join('\n'));
  }
}
