// Finds the policies that read a changed label, or that a copy escapes. It goes by their text, so for everybody and any hour.
import { isDeepStrictEqual } from 'node:util';
import type { PatternElem, PolicyJson } from '@cedar-policy/cedar-wasm/nodejs';
import { type GuestLabels, isProductionTag, PRODUCTION_DANGER } from '../src/core/cluster/guests.ts';
import type { PolicyResource, Relabelling } from '../src/core/people/policy.ts';
import { factsOfGuest } from './entities.ts';
import { appliesToAction, attributesRead, mentionsOf, resourceTypeInHead } from './inspect.ts';
import type { LoadedPolicies, Policy } from './read.ts';
import { actionAndGroups, type SchemaAction } from './schema.ts';

const attributesOf = ({ name, pool, tags }: GuestLabels) =>
  new Map<string, unknown>([
    ['name', name],
    ['pool', pool],
    ['pools', [pool ?? '']],
    ['tags', tags.toSorted()],
    ['sharedTags', tags.toSorted()],
  ]);

type Attributes = ReturnType<typeof attributesOf>;

const hasLabels = (type: unknown): boolean => type === 'Guest' || type === 'Request';

/** A rule can know the tag `prod` by its danger alone, which may have a vmid before it. */
const readsProduction = ({ conditions }: PolicyJson): boolean => JSON.stringify(conditions).includes(PRODUCTION_DANGER);

/** Lists the policies that read any label of a guest. Nodes and clusters have names too, which do not count. */
export function policiesReadingLabels({ policies, actions }: LoadedPolicies): readonly Policy[] {
  const attributes = attributesOf({ tags: [] });
  return policies.filter(({ json }) => {
    if (readsProduction(json)) return true;
    if (!attributesRead(json).some((name) => attributes.has(name))) return false;
    if (!hasLabels(resourceTypeInHead(json) ?? 'Guest')) return false;
    return actions.some((action) => action.on.some(hasLabels) && appliesToAction(json.action, actionAndGroups(action)));
  });
}

/** Whether the policy names a label that comes or goes, or may tell the old labels from the new in any other way. */
export function readsLabelChange({ json }: Policy, before: GuestLabels, after: GuestLabels): boolean {
  if (readsProduction(json) && before.tags.some(isProductionTag) !== after.tags.some(isProductionTag)) return true;
  const [old, wanted] = [attributesOf(before), attributesOf(after)];
  const { texts } = mentionsOf(json);
  const isNamed = [...old.keys()].some((name) => {
    const changed = asSet(old.get(name)).symmetricDifference(asSet(wanted.get(name)));
    return texts(name).some((text) => changed.has(text));
  });
  return isNamed || !isDeepStrictEqual(remainingCondition(json, old), remainingCondition(json, wanted));
}

/** Lists the policies that hold a copy back less than its original, whatever they read of the two. */
export function policiesEscaped(original: PolicyResource, copy: Relabelling, loaded: LoadedPolicies): Policy[] {
  if (!copy.isCopy || original.type !== 'Guest' || copy.resource.type !== 'Guest') return [];
  const facts = [original, copy.resource].map((guest) => new Map(Object.entries(factsOfGuest(guest))));
  const later = loaded.actions.filter((action) => action.on.join() === 'Request' || actsOnGuest(action, copy.types));
  return loaded.policies.filter(({ json }) => {
    if (!hasLabels(resourceTypeInHead(json) ?? 'Guest')) return false;
    if (!later.some((action) => appliesToAction(json.action, actionAndGroups(action)))) return false;
    const head = 'in' in json.resource ? json.resource.in : json.resource;
    const isOutside = (of: Attributes) => head && 'entity' in head && !isWithin(head.entity, of);
    const [before, after] = facts.map((of) => (isOutside(of) ? literal(false) : remainingCondition(json, of)));
    const isForbid = json.effect === 'forbid';
    return !isDeepStrictEqual(before, after) && literalIn(before) !== !isForbid && literalIn(after) !== isForbid;
  });
}

export function actsOnGuest({ action, on }: SchemaAction, types: Relabelling['types']): boolean {
  if (!on.includes('Guest') || /^(ct|vm)\.create$/.test(action)) return false;
  if (action.startsWith('ct.')) return types.includes('lxc');
  return !action.startsWith('vm.') || types.includes('qemu');
}

/** Whether one of these entities is the guest, or one of its first ancestors. */
function isWithin(entities: unknown, attributes: Attributes, depth?: number): boolean {
  const uids = [entities].flat().map((entity) => (entity as Expression)['__entity'] ?? entity);
  const lineage = (attributes.get('lineage') as unknown[]).slice(0, depth);
  return lineage.some((own) => uids.some((uid) => isDeepStrictEqual(uid, own)));
}

const asSet = (value: unknown): ReadonlySet<unknown> => new Set([value].flat());

/** In Cedar's JSON, an expression has one key: its operator, or `Value` for a literal. */
type Expression = Readonly<Record<string, unknown>>;

const literal = (value: unknown): Expression => ({ Value: value });
const isLiteral = (node: unknown): boolean => typeof node === 'object' && node !== null && 'Value' in node;
const literalIn = (node: unknown): unknown => (node as Expression | undefined)?.['Value'];

/** Returns what is left of `when` and `unless` once the labels are known. */
function remainingCondition({ conditions }: PolicyJson, attributes: Attributes): unknown {
  const clauses: unknown[] = conditions.map(({ kind, body }) => (kind === 'when' ? body : { '!': { arg: body } }));
  const whole = clauses.reduce((left, right) => ({ '&&': { left, right } }), literal(true));
  return simplify(whole, attributes);
}

/** What cannot be worked out keeps the labels in it, so a way to read them that is not known here counts as a difference. */
function simplify(node: unknown, attributes: Attributes): unknown {
  if (typeof node !== 'object' || node === null) return node;
  if (Array.isArray(node)) return node.map((item) => simplify(item, attributes));
  const entries = Object.entries(node).map(([key, child]) => [key, simplify(child, attributes)] as const);
  const kept = Object.fromEntries(entries);
  const [operator, operands] = entries[0] ?? [];
  if (operator === undefined || entries.length > 1 || typeof operands !== 'object' || operands === null) return kept;
  if (Array.isArray(operands))
    return operator === 'Set' && operands.every(isLiteral) ? literal(operands.map(literalIn)) : kept;
  const named = operands as Expression;
  const known = identify(operator, named, attributes) ?? fillIn(operator, named, attributes);
  return known ?? shortCircuit(operator, named) ?? compute(operator, named) ?? kept;
}

/** Works out `resource == Guest::"ovh/103"` and its like. What cannot be worked out keeps the guest's id in it. */
function identify(operator: string, operands: Expression, attributes: Attributes): unknown {
  const { left, right, in: within } = operands;
  const isResource = (node: unknown) => isDeepStrictEqual(node, { Var: 'resource' });
  const other = within ?? (isResource(left) ? right : left);
  if (!attributes.has('lineage') || !other || ![left, right].some(isResource)) return undefined;
  if (!isLiteral(other)) return { operator, operands, lineage: attributes.get('lineage') };
  const depth = operator === 'in' || within ? undefined : 1;
  return literal(isWithin(literalIn(other), attributes, depth) !== (operator === '!='));
}

function fillIn(operator: string, { left, attr, entity_type }: Expression, attributes: Attributes): unknown {
  const isResource = isDeepStrictEqual(left, { Var: 'resource' });
  if (operator === 'is' && isResource && !hasLabels(entity_type)) return literal(false);
  const name = [attr].flat().at(-1);
  if (typeof name !== 'string' || !attributes.has(name)) return undefined;
  // Only the pool can be missing. For the others, `has` asks which type of resource it is.
  if (operator === 'has' && name !== 'pool') return undefined;
  const value = operator === 'has' ? attributes.get(name) !== undefined : attributes.get(name);
  return isResource ? literal(value) : { of: left, mayBe: value };
}

function shortCircuit(operator: string, operands: Expression): unknown {
  if (operator === 'if-then-else' && isLiteral(operands['if']))
    return operands[literalIn(operands['if']) ? 'then' : 'else'];
  if (operator !== '&&' && operator !== '||') return undefined;
  const { left, right } = operands;
  const deciding = operator === '||';
  if (literalIn(left) === deciding || literalIn(right) === deciding) return literal(deciding);
  if (isLiteral(left)) return right;
  return isLiteral(right) ? left : undefined;
}

function compute(operator: string, { pattern, ...operands }: Expression): Expression | undefined {
  if (!Object.values(operands).every(isLiteral)) return undefined;
  const first = literalIn(operands['left'] ?? operands['arg']);
  const [left, right] = [asSet(first), asSet(literalIn(operands['right']))];
  // JavaScript compares entities and sets within sets by identity, which Cedar does not.
  if ([...left, ...right].some((value) => typeof value === 'object')) return undefined;
  switch (operator) {
    case '!':
      return literal(!first);
    case '==':
      return literal(isDeepStrictEqual(left, right));
    case '!=':
      return literal(!isDeepStrictEqual(left, right));
    case '<':
    case '>=':
      return literal(Number(first) < Number(literalIn(operands['right'])) === (operator === '<'));
    case '>':
    case '<=':
      return literal(Number(first) > Number(literalIn(operands['right'])) === (operator === '>'));
    case 'containsAll':
      return literal(left.isSupersetOf(right));
    case 'containsAny':
      return literal(!left.isDisjointFrom(right));
    case 'contains':
      return literal(left.has(literalIn(operands['right'])));
    case 'isEmpty':
      return literal(left.size === 0);
    case 'like':
      return literal(typeof first === 'string' && matchesPattern(first, pattern as readonly PatternElem[]));
    default:
      return undefined;
  }
}

function matchesPattern(text: string, pattern: readonly PatternElem[]): boolean {
  const parts = pattern.map((part) => (part === 'Wildcard' ? '.*' : part.Literal.replace(/\W/g, '\\$&')));
  return new RegExp(`^${parts.join('')}$`, 's').test(text);
}
