import { TOTP } from 'otpauth';
import { openSecondFactors } from '../../../src/app.ts';
import { enrolInteractively } from '../../../src/cli/enrol.ts';
import type { Config } from '../../../src/config/schema.ts';
import type { Clock } from '../../../src/core/clock.ts';

/** Somebody's phone with an authenticator app. */
export interface Phone {
  /** What it shows now, or so many milliseconds away from now. */
  code(away?: number): string;
  readonly secret: string;
}

const MINUTE = 60_000;

/** Enrols somebody as at the terminal, a minute ago, so that the code of now is not used up. The bot may run meanwhile. */
export async function enrolled(config: Pick<Config, 'keys' | 'store'>, person: string, clock: Clock): Promise<Phone> {
  const factors = openSecondFactors(config);
  let secret = '';
  const code = (away = 0) => new TOTP({ secret }).generate({ timestamp: clock.now() + away });
  try {
    await enrolInteractively(
      factors,
      person,
      { ...clock, now: () => clock.now() - MINUTE },
      {
        say: (text) => {
          secret = /^(?:[A-Z2-7]{4} ){7}[A-Z2-7]{4}$/m.exec(text)?.[0].replaceAll(' ', '') ?? secret;
        },
        ask: async () => code(-MINUTE),
        account: 'bascule',
      },
    );
  } finally {
    await factors.close();
  }
  return { code, secret };
}
