import type { RoleParts } from '../../../src/access/non-operators.ts';
import { People } from '../../../src/access/people.ts';
import type { Config } from '../../../src/config/schema.ts';
import { fail } from '../../../src/core/failure.ts';

export interface Site {
  readonly roles?: Readonly<Record<string, object>>;
  /** What Slack answers about anybody's user groups. */
  readonly groups?: readonly string[] | 'unreadable';
}

/** Alice is an admin, Oscar an operator and Vera a viewer, all on Slack. */
export function teamWith({ roles = {}, groups = [] }: Site = {}): RoleParts {
  const blank = { includes: [], slackGroups: [], discordRoles: [] };
  const config = {
    people: {
      alice: { slack: 'UALICE', roles: ['admin'] },
      oscar: { slack: 'UOSCAR', roles: ['operator'] },
      vera: { slack: 'UVERA', roles: ['viewer'] },
    },
    roles: Object.fromEntries(Object.entries(roles).map(([name, role]) => [name, { ...blank, ...role }])),
    everyone: 'none',
  } as unknown as Config;
  const groupsOf = async () =>
    groups === 'unreadable' ? fail('unavailable', { what: 'Not read', why: 'timeout', next: '' }) : groups;
  return { config, people: new People(config, [{ platform: 'slack', groupsOf } as never]) };
}
