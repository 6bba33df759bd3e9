// @ts-check
// V8 keeps the text of every loaded file in memory, at two bytes a character if a single character needs that.

const BEYOND_ASCII = /[\u0080-\uffff]/g;
const RAW_TEXT_BEYOND_ASCII = /String\.raw`[^`]*[\u0080-\uffff]/;

/** @param {string} character */
const asEscape = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * The bundler's `asciiOnly` leaves tagged templates as they are, since a tag could tell an escape from its character.
 * Of our tags, only `String.raw` can.
 * @type {import('rolldown').Plugin}
 */
export const escapeTaggedTemplates = {
  name: 'escape-tagged-templates',
  transform(code, id) {
    if (RAW_TEXT_BEYOND_ASCII.test(code)) throw new Error(`${id}: write only ASCII in String.raw`);
  },
  generateBundle(_options, files) {
    for (const file of Object.values(files))
      if (file.type === 'chunk') file.code = file.code.replace(BEYOND_ASCII, asEscape);
  },
};
