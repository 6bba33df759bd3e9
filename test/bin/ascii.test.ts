import { rolldown } from 'rolldown';
import { expect, test } from 'vitest';
import { escapeTaggedTemplates } from '../../bin/ascii.js';

async function build(source: string): Promise<string> {
  const inMemory = { name: 'in-memory', resolveId: (id: string) => id, load: () => source };
  const bundle = await rolldown({ input: 'main.js', plugins: [inMemory, escapeTaggedTemplates] });
  const { output } = await bundle.generate({ format: 'esm' });
  await bundle.close();
  return output[0].code;
}

test('the text of a card is built as plain ASCII, and still says the same', async () => {
  const text = 'the bot’s machine → Größe 🔥';
  const code = await build(`const cardText = (parts) => parts.join(''); export const said = cardText\`${text}\`;`);

  expect(Buffer.byteLength(code)).toBe(code.length);
  const { said } = await import(`data:text/javascript,${encodeURIComponent(code)}`);
  expect(said).toBe(text);
});

test('raw text that an escape would change stops the build', async () => {
  await expect(build('export const said = String.raw`the bot’s machine`;')).rejects.toThrow(
    /main\.js: write only ASCII/,
  );
});
