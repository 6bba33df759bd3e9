import { onTestFinished } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { scriptedDesk } from '../../contract/scripted-receiver.ts';
import { slackDriver } from '../../contract/slack-driver.ts';

export const card = (title: string): Card => ({ title, tone: 'plain' });

/** A workspace with a started adapter, whose commands go to a scripted desk. */
export async function openWorkspace(mode: 'socket' | 'http' = 'socket') {
  const driver = await slackDriver(mode);
  onTestFinished(async () => {
    await driver.chat.stop();
    await driver.close();
  });
  const desk = scriptedDesk();
  await driver.chat.start(desk);
  const alice = () => driver.slack.user('U000ALICE');
  const asks = async (text: string) => await alice().says(`/pve ${text}`).view();
  const inDirectMessages = () => driver.slack.messages('DU000ALICE', { as: 'U000ALICE' }).map(driver.slack.visibleText);
  return { driver, desk, alice, asks, inDirectMessages };
}
