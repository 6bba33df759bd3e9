// Tells from a policy's JSON form what it reads and names, without asking Cedar anything.
import type {
  ActionConstraint,
  EntityUidJson,
  PatternElem,
  PolicyJson,
  PrincipalConstraint,
  ResourceConstraint,
} from '@cedar-policy/cedar-wasm/nodejs';

type JsonNode = Readonly<Record<string, unknown>>;

/** Cedar's JSON writes `left.attr` as `{ ".": { left, attr } }`. */
interface AttributeAccess {
  readonly left?: { readonly Var?: string };
  readonly attr?: unknown;
}

const attributeAccessOf = (value: unknown) => (value as { '.'?: AttributeAccess } | null | undefined)?.['.'];

/** Calls `onNode` for every object and array within a value. */
function walk(value: unknown, onNode: (node: JsonNode) => void): void {
  if (value === null || typeof value !== 'object') return;
  onNode(value as JsonNode);
  for (const child of Object.values(value)) walk(child, onNode);
}

/** The roles that stand in `context.approvals.<role>` anywhere in the conditions. */
export function countedRoles(policy: PolicyJson): readonly string[] {
  const roles = new Set<string>();
  walk(policy.conditions, (node) => {
    const access = attributeAccessOf(node);
    if (typeof access?.attr === 'string' && isContextApprovals(access.left)) roles.add(access.attr);
  });
  return [...roles];
}

/** Whether every count of votes is only compared with a number below `limit`, so that more votes change no answer. */
export function countsVotesOnlyBelow(policy: PolicyJson, limit: number): boolean {
  const isCount = (value: unknown) => {
    const access = attributeAccessOf(value);
    return access?.attr === 'approvers' || isContextApprovals(access?.left);
  };
  const isSmall = (value: unknown) => Number((value as { Value?: unknown } | undefined)?.Value) < limit;
  let otherUses = 0;
  walk(policy.conditions, (node) => {
    if (node['attr'] === 'approvals' || node['attr'] === 'approvers') otherUses += 1;
    const comparison = ['<', '<=', '>', '>=', '==', '!='].map((operator) => node[operator]).find(Boolean);
    const { left, right } = (comparison ?? {}) as { left?: unknown; right?: unknown };
    if (isCount(left) && isSmall(right)) otherUses -= 1;
  });
  return otherUses === 0;
}

function isContextApprovals(expression: unknown): boolean {
  const access = attributeAccessOf(expression);
  return access?.attr === 'approvals' && access.left?.Var === 'context';
}

/** The names of the attributes that the conditions read or test for, whichever entity they belong to. */
export function attributesRead(policy: PolicyJson): readonly string[] {
  const names: unknown[] = [];
  walk(policy.conditions, (node) => names.push(node['attr']));
  return names.flat().filter((name) => typeof name === 'string');
}

/** Makes up one text for each pattern that the attribute is matched against with `like`. */
export function textsLike(policy: PolicyJson, attribute: string): readonly string[] {
  const texts: string[] = [];
  walk(policy.conditions, (node) => {
    const like = node['like'] as { readonly left?: unknown; readonly pattern: readonly PatternElem[] } | undefined;
    if (!like || attributeAccessOf(like.left)?.attr !== attribute) return;
    texts.push(like.pattern.map((part) => (part === 'Wildcard' ? 'x' : part.Literal)).join(''));
  });
  return texts;
}

/** Any way to read the time names one of these two attributes. A text that happens to hold such a word does no harm. */
export const mayReadTime = (policy: PolicyJson): boolean =>
  /weekday|minuteOfDay/.test(JSON.stringify(policy.conditions));

/** A comparison turns at its number or one minute later. If the time is in a sum, every quarter of an hour is tried. */
export function turningMinutesOf(policy: PolicyJson): readonly number[] {
  if (!mayReadTime(policy)) return [];
  const folded: PolicyJson = JSON.parse(JSON.stringify(policy), (_, node) => foldConstants(node));
  const compared = mentionsOf(folded)
    .numbers('minuteOfDay')
    .flatMap((minute) => [minute, minute + 1]);
  const calculates = /"[-+*]":/.test(JSON.stringify(folded.conditions));
  const quarters = calculates ? Array.from({ length: 24 * 4 }, (_, quarter) => quarter * 15) : [];
  return [0, ...compared, ...quarters].filter((minute) => minute >= 0 && minute < 24 * 60);
}

/** People write 22:30 as `22 * 60 + 30`. */
function foldConstants(
  node: Record<string, Record<'left' | 'right', { Value?: unknown } | undefined>> | null,
): unknown {
  const operands = node?.['*'] ?? node?.['+'];
  const [left, right] = [operands?.left?.Value, operands?.right?.Value];
  if (typeof left !== 'number' || typeof right !== 'number') return node;
  return { Value: node?.['*'] ? left * right : left + right };
}

/**
 * True when the answer may differ between two resources of one type: the policy reads the resource, or asks which one
 * it is. `resource is Guest` alone does not.
 */
export function dependsOnResource(policy: PolicyJson): boolean {
  let depends = !constrainsOnlyType(policy.resource);
  walk(policy.conditions, (node) => {
    if (node['Var'] === 'resource') depends = true;
  });
  return depends;
}

/** True for `resource` and `resource is Guest`, and false as soon as the head names an entity. */
export function constrainsOnlyType(constraint: PrincipalConstraint | ResourceConstraint): boolean {
  return constraint.op === 'All' || (constraint.op === 'is' && constraint.in === undefined);
}

/** True when the head of a policy lets it apply to an action that has these names: its own and those of its groups. */
export function appliesToAction(constraint: ActionConstraint, names: ReadonlySet<string>): boolean {
  if (constraint.op === 'All') return true;
  if ('entities' in constraint) return constraint.entities.some((entity) => names.has(idOf(entity)));
  if ('entity' in constraint) return names.has(idOf(constraint.entity));
  // A constraint of a kind that is not known here may apply to anything.
  return true;
}

export function resourceTypeInHead({ resource }: PolicyJson): string | undefined {
  if (resource.op === 'is') return resource.entity_type;
  if (resource.op !== '==' || !('entity' in resource)) return undefined;
  return '__entity' in resource.entity ? resource.entity.__entity.type : resource.entity.type;
}

const idOf = (entity: EntityUidJson): string => ('__entity' in entity ? entity.__entity.id : entity.id);

/** The values that a policy compares each attribute with, and the ids of the entities that it names. */
export interface PolicyMentions {
  texts(attribute: string): readonly string[];
  numbers(attribute: string): readonly number[];
  entities(type: string): readonly string[];
}

export function mentionsOf(policy: PolicyJson): PolicyMentions {
  const idsByType = namedEntities(policy);
  const valuesByAttribute = comparedValues(policy);
  const valuesOf = (attribute: string) => [...(valuesByAttribute.get(attribute) ?? [])];
  return {
    texts: (attribute) => valuesOf(attribute).filter((value) => typeof value === 'string'),
    numbers: (attribute) => valuesOf(attribute).filter((value) => typeof value === 'number'),
    entities: (type) => [...(idsByType.get(type) ?? [])],
  };
}

function namedEntities(policy: PolicyJson): ReadonlyMap<string, ReadonlySet<string>> {
  const idsByType = new Map<string, Set<string>>();
  const addIfEntity = (value: unknown): void => {
    const { type, id } = (value ?? {}) as JsonNode;
    if (typeof type !== 'string' || typeof id !== 'string') return;
    idsByType.set(type, (idsByType.get(type) ?? new Set()).add(id));
  };
  walk([policy.principal, policy.action, policy.resource], (node) => addIfEntity(node['__entity'] ?? node));
  walk(policy.conditions, (node) => addIfEntity(node['__entity']));
  return idsByType;
}

/** Operators such as `==`, `<` and `contains` have two sides. Where one is an attribute, the other holds its values. */
function comparedValues(policy: PolicyJson): ReadonlyMap<string, ReadonlySet<unknown>> {
  const valuesByAttribute = new Map<string, Set<unknown>>();
  const addIfAttribute = (side: unknown, otherSide: unknown): void => {
    const attribute = attributeAccessOf(side)?.attr;
    if (typeof attribute !== 'string') return;
    const values = valuesByAttribute.get(attribute) ?? new Set();
    walk(otherSide, (node) => values.add(node['Value']));
    valuesByAttribute.set(attribute, values);
  };
  walk(policy.conditions, (node) => {
    for (const operands of Object.values(node)) {
      if (operands === null || typeof operands !== 'object' || !('left' in operands && 'right' in operands)) continue;
      addIfAttribute(operands.left, operands.right);
      addIfAttribute(operands.right, operands.left);
    }
  });
  return valuesByAttribute;
}
