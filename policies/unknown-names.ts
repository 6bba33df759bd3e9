import type { PolicyJson } from '@cedar-policy/cedar-wasm/nodejs';
import { EFFECT_NAMES } from '../src/core/changes/change-effects.ts';
import { describeUnknownDangerCode, isPlanDangerCode } from '../src/core/plans/dangers.ts';
import { mentionsOf } from './inspect.ts';

const ENTITY_TYPES = ['Cluster', 'Person', 'Automation'] as const;

/** The names of the config's clusters, people and schedules. Names of a type that is left out are not checked. */
export type ConfiguredNames = Partial<Readonly<Record<(typeof ENTITY_TYPES)[number], readonly string[]>>>;

/** Remarks on each name in a policy that the config does not have, since a forbid for such a name protects nothing. */
export function remarksOnUnknownNames(policy: PolicyJson, configuredNames: ConfiguredNames): readonly string[] {
  const mentions = mentionsOf(policy);
  const guestsAndNodes = [...mentions.entities('Guest'), ...mentions.entities('Node')];
  const theirClusters = guestsAndNodes.map((id) => id.split('/')[0] ?? id);
  const namesInPolicy = {
    Cluster: [...mentions.entities('Cluster'), ...mentions.texts('cluster'), ...theirClusters],
    // People who are not listed in the config are called by their account, such as `slack:U…`.
    Person: mentions.entities('Person').filter((id) => !id.includes(':')),
    Automation: mentions.entities('Automation'),
  };
  const remarks: string[] = [];
  for (const type of ENTITY_TYPES) {
    const configured = configuredNames[type];
    if (!configured) continue;
    const existing = configured.length > 0 ? `only ${configured.join(', ')}` : 'none';
    for (const name of new Set(namesInPolicy[type])) {
      if (!configured.includes(name)) remarks.push(`names the ${type.toLowerCase()} ${name}, but there is ${existing}`);
    }
  }
  for (const name of new Set(mentions.texts('effects')).difference(new Set(EFFECT_NAMES)))
    remarks.push(`names the effect ${name}, but there is only ${EFFECT_NAMES.join(', ')}`);
  const unknownCodes = mentions.texts('riskCodes').filter((code) => !isPlanDangerCode(code));
  return [...remarks, ...unknownCodes.map(describeUnknownDangerCode)];
}
