import { BOT } from '../../../support/commands/call-command.ts';
import { type Danger, isInterrupted } from '../danger.ts';

export const danger: Danger = {
  arrange(scene) {
    if (!isInterrupted(scene)) return false;
    return { bot: { ...BOT, host: `${scene.guest?.name ?? scene.plan.target.id}.example.org` } };
  },
  said: /seems to run Bascule itself/,
};
