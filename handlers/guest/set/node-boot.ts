import { replaceSettingStep } from '../../../src/core/operations/guest/config.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { hostsBot } from '../../../src/core/site/hosts-bot.ts';
import { readHaService } from '../ha-and-tags.ts';
import type { SettingChange } from '../settings/row.ts';
import type { SetPart, SetScene } from './part.ts';

/** Only a booting node reads these settings, so they are never pending, and they do not count for a guest under HA. */
export async function planNodeBootSetting({ key, from, to }: SettingChange, scene: SetScene): Promise<SetPart> {
  const { guest, config, context } = scene;
  const part = { intent: {}, step: replaceSettingStep(guest, key, { before: config[key] ?? from, after: to }) };
  if (await readHaService(context, guest))
    return { ...part, observations: [{ label: 'HA', value: 'manages it, and ignores this', stands: 'in-summary' }] };
  if (key !== 'onboot' || to === '1' || guest.status === 'stopped') return part;
  const risks: PlanDanger[] = [
    { code: 'stays-off', says: `The guest stays off after the next boot of ${guest.node}.` },
  ];
  if (hostsBot(context.bot, guest.name, guest.networks))
    risks.push({ code: 'carries-bot', says: 'The guest seems to run Bascule itself, which then cannot start it.' });
  return { ...part, risks };
}
