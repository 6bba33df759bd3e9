import type { Config } from '../config/schema.ts';
import { HOUR, toMs } from '../core/basics/time-units.ts';
import { type Clock, hasElapsed } from '../core/clock.ts';
import { Failed } from '../core/failure.ts';
import { type Github, githubLoginSetting } from '../core/people/github.ts';
import type { DoctorFinding, SelfCheck } from '../core/site/doctor-finding.ts';
import type { Store } from '../core/store/store.ts';

interface LoginParts {
  readonly config: Pick<Config, 'people'>;
  readonly github: Pick<Github, 'keys'>;
  readonly store: Pick<Store, 'setting'>;
  readonly clock: Pick<Clock, 'now'>;
}

/** Without a token GitHub answers 60 requests an hour. A login costs two, and grants need the rest. */
const LOOKUPS_PER_HOUR = 15;

/**
 * Looks up each login of the config once, which records the id of its account. A login that changes hands is refused
 * from then on, even before its first grant.
 */
export function githubLoginCheck({ config, github, store, clock }: LoginParts): SelfCheck {
  const askedAt = new Map<string, number>();
  async function examine(login: string): Promise<DoctorFinding> {
    const about = `GitHub login ${login}`;
    const recorded = { about, state: 'ok', says: 'its account is recorded' } as const;
    if ((await store.setting(githubLoginSetting(login))) !== undefined) return recorded;
    if (askedAt.has(login) || askedAt.size >= LOOKUPS_PER_HOUR)
      return { about, state: 'unknown', says: 'it is looked up later' };
    askedAt.set(login, clock.now());
    try {
      await github.keys(login, { mayBeEmpty: true });
      return recorded;
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      if (error.failure.kind !== 'not-found') return { about, state: 'unknown', says: error.why };
      return {
        about,
        state: 'warning',
        says: 'the config names this login, but nobody has it. Whoever registers it would get the next grant',
        remedy: 'correct it under people: in the config, and restart the bot',
        alert: {
          title: `GitHub login does NOT exist: ${login}`,
          over: `GitHub login ${login} exists now: check whose it is before a grant`,
          severity: 'warning',
        },
      };
    }
  }
  return {
    name: 'github',
    every: HOUR,
    runsAtStart: true,
    async look() {
      for (const [login, at] of askedAt) if (hasElapsed(toMs(HOUR), at, clock.now())) askedAt.delete(login);
      const findings: DoctorFinding[] = [];
      for (const login of new Set(Object.values(config.people).flatMap((person) => person.github ?? [])))
        findings.push(await examine(login));
      return findings;
    },
  };
}
