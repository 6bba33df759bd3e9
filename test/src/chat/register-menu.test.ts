import { expect, test } from 'vitest';
import { registerMenus } from '../../../src/chat/register-menu.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { makeLog } from '../../../src/core/log.ts';
import { failed, inTurn, JumpingClock } from '../runs/scripted.ts';

test('commands that cannot be registered are reported after the third try, and again once they are there', async () => {
  const titles: string[] = [];
  const away = failed('no answer');
  await registerMenus({
    ...{ clock: new JumpingClock(), log: makeLog('silent'), signal: new AbortController().signal },
    chats: [{ platform: 'discord', registerMenu: inTurn([away, away, away, undefined]) }],
    config: { clusters: { off: { alerts: [{ discord: '1', kinds: [], tags: [], pools: [] }] } } },
    notices: { post: (_cluster: string, { card }: { card: Card }) => titles.push(card.title) },
  } as never);
  await expect.poll(() => titles).toEqual(['Commands NOT registered on Discord', expect.stringMatching(/^Resolved/)]);
});
