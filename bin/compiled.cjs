// @ts-check
'use strict';
// Loads the files of `dist/`, with what V8 compiled of them when they were built. The build copies this file there.
// Node's own cache is written when the bot runs, which a read-only system forbids, and holds less.
const { existsSync, mkdirSync, readFileSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { Script } = require('node:vm');
const { crc32 } = require('node:zlib');

/** Another Node finds nothing there, and compiles as usual. */
const folder = join(__dirname, 'compiled', `${process.version}-${process.platform}-${process.arch}`);

/** @type {Map<string, { exports: unknown, script: Script, sum: number }>} */
const loaded = new Map();

/**
 * V8 checks its version and flags, but would take damaged code, and that of any source of the same length.
 * @param {string} name
 * @param {number} sum of the source
 */
function compiled(name, sum) {
  if (!existsSync(join(folder, name))) return undefined;
  const kept = readFileSync(join(folder, name));
  const code = kept.subarray(0, -4);
  return code.length > 0 && kept.readUInt32BE(code.length) === crc32(code, sum) ? code : undefined;
}

/** As `require`. Node follows source maps only for what it has loaded itself. */
function load(/** @type {string} */ id) {
  if (!id.startsWith('./') || process.sourceMapsEnabled) return require(id);
  const known = loaded.get(id);
  if (known) return known.exports;
  const filename = join(__dirname, id);
  const source = readFileSync(filename);
  const sum = crc32(source);
  const body = source.toString().replace(/^#!/, '//');
  const script = new Script(`(function (exports, require, module, __filename, __dirname) {${body}\n})`, {
    filename,
    cachedData: compiled(`${id}.v8`, sum),
  });
  const one = { exports: {}, script, sum };
  loaded.set(id, one);
  script.runInThisContext()(one.exports, load, one, filename, __dirname);
  return one.exports;
}

/** Loads these files, lets them rehearse, and keeps all that V8 has compiled by then. */
async function keep(/** @type {readonly string[]} */ ids) {
  // V8 marks the code with its flags, and a start loads it before it sets any.
  require('node:v8').setFlagsFromString = () => undefined;
  for (const id of ids) await load(id).rehearse?.();
  mkdirSync(folder, { recursive: true });
  for (const [id, { script, sum }] of loaded) {
    const code = script.createCachedData();
    const check = Buffer.alloc(4);
    check.writeUInt32BE(crc32(code, sum));
    writeFileSync(join(folder, `${id}.v8`), Buffer.concat([code, check]));
  }
}

if (require.main === module) void keep(process.argv.slice(2));
module.exports = { load };
