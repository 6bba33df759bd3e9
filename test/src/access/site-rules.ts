import { PEOPLE, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Vera also has the role dev, and Nina the role sre. 110 and 115 are in the pool data; 104 is protected. */
export async function openWithRules(rules: string, options: WorldOptions = {}): Promise<World> {
  const { alice, oscar, nina, vera } = PEOPLE;
  const people = {
    alice: { ...alice, ...(options.ssh ? { github: 'alice-hub' } : {}) },
    oscar,
    nina: { ...nina, roles: ['sre'] },
    vera: { ...vera, roles: ['dev'] },
  };
  const roles = { sre: { includes: ['operator'] }, dev: { includes: ['viewer'] } };
  const policy = { directory: site({ 'site.cedar': rules }) };
  return openTestWorld({ ...options, config: { people, roles, policy } });
}

export const forbid = (head: string, rest = '') => `@id("site.rule") @says("Not that one.") forbid (${head}) ${rest};`;
export const CHANGES = 'principal is Person, action in Action::"changes", resource is Guest';
export const IN_DATA = 'when { resource has pool && resource.pool == "data" }';
