import type { News } from '../../../../src/core/alerts/news.ts';
import { BACKUP_FAILED, NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { open } from '../news-world.ts';
import { answering } from './pager-calls.ts';

/** Opens a bot with one pager. The test sets how it answers, and reads what it got. */
export async function openWithPhone(settings: Record<string, unknown> = {}) {
  const phone = { got: [] as Record<string, unknown>[], status: 200, headers: {} };
  const origin = await answering(({ body }) => {
    if (String(body).includes('unwelcome')) return { status: 400 };
    if (phone.status < 300) phone.got.push(JSON.parse(String(body)));
    return { status: phone.status, headers: phone.headers };
  });
  const opened = await openWithPagers({ phone: { url: `${origin}/a-marked-key`, ...settings } });
  return { ...opened, phone };
}

export async function openWithPagers(pagers: Record<string, object>) {
  const { world, lost: lostNode } = await open({}, { pagers });
  const text = `${NODE_UNREACHABLE}: ovh2\nIts guests may still run: do not start them elsewhere.`;
  const lost = (more: Partial<News> = {}) =>
    lostNode({ startedAt: undefined, at: world.clock.now() / 1000, text, ...more });
  async function take(...news: News[]) {
    await world.bot.incidents.take('off', news);
    await world.bot.pagers.pass();
  }

  const back = () => lost({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' });
  const failedBackup = (text = `${BACKUP_FAILED}: 117`) =>
    lost({ kind: 'backup-failed', severity: 'error', incident: 'backup/nightly', node: undefined, text });
  async function waitFor(ms: number) {
    world.clock.passes(ms);
    await world.bot.pagers.pass();
  }
  return { world, take, waitFor, lost, back, failedBackup };
}
