import { BOT } from '../../../support/commands/call-command.ts';
import { type Danger, isInterrupted } from '../danger.ts';

export const danger: Danger = {
  arrange(scenario) {
    if (!isInterrupted(scenario)) return false;
    return { bot: { ...BOT, host: `${scenario.guest?.name ?? scenario.plan.target.id}.example.org` } };
  },
  said: /seems to run Bascule itself/,
};
