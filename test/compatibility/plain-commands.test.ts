import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { renderEmbedMessage } from '../../adapters/discord/render.ts';
import { openDatabase } from '../../adapters/store/database.ts';
import { openStore } from '../../adapters/store/index.ts';
import { adviceLines, worded } from '../../src/core/alerts/advice.ts';
import type { Card } from '../../src/core/chat/card.ts';
import { groupNews } from '../../src/incidents/grouping/grouping.ts';
import { cardWithPrefix } from '../../src/messages/command-prefix.ts';
import { openTempFolder } from '../support/temp-folder.ts';

/** Releases up to 0.5.0 stored commands as plain words. Today the same words are only words. */

const WORDS = 'on ovh1: pct unlock 117';
const AS_CODE = 'on ovh1: `pct unlock 117`';

const draw = (card: Card) =>
  renderEmbedMessage(cardWithPrefix(card, '/', { findCommand: () => undefined })).embeds[0]?.description;

async function openWithDatabase() {
  const { folder } = openTempFolder();
  const location = { file: join(folder, 'store.db') };
  const store = await openStore(location);
  await store.lead((why) => expect.fail(why));
  const db = openDatabase(location);
  onTestFinished(async () => {
    await Promise.all([db.destroy(), store.close()]);
  });
  return { store, db };
}

test('only a card that an earlier release stored is searched for commands', async () => {
  const { store, db } = await openWithDatabase();
  const card: Card = { title: 'Locked', tone: 'bad', lines: [WORDS] };
  await store.queueMessage({ key: 'k', place: { platform: 'discord', channel: '1' }, card, at: 0 });
  const drawn = async () => draw((await store.message('k'))!.card);
  expect(await drawn()).toBe(WORDS);

  await db
    .updateTable('messages')
    .set({ card_json: JSON.stringify(card) })
    .execute();
  expect(await drawn()).toBe(AS_CODE);
});

test('only an alert that an earlier release stored is searched, also after it was saved again', async () => {
  const { store, db } = await openWithDatabase();
  const wording = worded('Locked', [WORDS], { id: 'unlock', says: WORDS, needs: [] });
  const news = {
    kind: 'bot-trouble',
    severity: 'critical',
    incident: 'bot/x',
    phase: 'opens',
    cluster: 'off',
  } as const;
  const alert = groupNews([], [{ ...news, ...wording }], 0).changed[0]!;
  const drawn = async () => {
    const { lines, advice } = (await store.incident(alert.id))!.news[0]!;
    return draw({ title: 'Locked', tone: 'bad', lines: [...lines, ...adviceLines(advice)] });
  };
  await store.saveIncident(alert);
  expect(await drawn()).toBe(`${WORDS}\nNext: ${WORDS}`);

  await db
    .updateTable('incidents')
    .set({ incident_json: JSON.stringify(alert) })
    .execute();
  await store.saveIncident((await store.incident(alert.id))!);
  expect(await drawn()).toBe(`${AS_CODE}\nNext: ${AS_CODE}`);
});
