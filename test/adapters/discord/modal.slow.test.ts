import { expect, test } from 'vitest';
import { renderModal } from '../../../adapters/discord/modal.ts';
import { destroyPrompt, hostileTexts } from '../../support/fakes/sample-cards.ts';
import { modalProblems } from '../../support/oracles/discord-message.ts';

test('a form asks within the limits of Discord', async () => {
  for (const text of [destroyPrompt.title, ...Object.values(hostileTexts)]) {
    const asked = renderModal('d1', { title: text, fields: [{ name: 'typed', label: text, hint: text }] });
    expect(modalProblems(asked)).toEqual([]);
  }
  const json = `${JSON.stringify(renderModal('d1', destroyPrompt), null, 2)}\n`;
  await expect(json).toMatchFileSnapshot('../../fixtures/golden/discord/form.json');
  const six = Array.from({ length: 6 }, (_, at) => ({ name: `f${at}`, label: 'One more' }));
  expect(() => renderModal('d1', { title: 'Too much', fields: six })).toThrow('Discord takes 1 to 5');
});
