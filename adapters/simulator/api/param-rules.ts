import { formatCheck } from './formats.ts';

/**
 * Parameter verification in Proxmox's order and words (PVE::JSONSchema): type, format, pattern, length, range,
 * enumeration. All errors are collected, one per parameter.
 */
export interface ParamRule {
  type: 'string' | 'integer' | 'number' | 'boolean';
  optional?: boolean;
  format?: string;
  /** A property string such as `net0`: its keys, and which key a bare value stands for. */
  keys?: Record<string, ParamRule>;
  defaultKey?: string;
  pattern?: RegExp;
  min?: number;
  max?: number;
  minLength?: number;
  maxLength?: number;
  values?: readonly string[];
  /** The allowed values, where the versions differ in them. */
  valuesIn?: Record<'8.4' | '9.2', readonly string[]>;
  /** The one version that has this parameter; by default both have it. */
  only?: '8.4' | '9.2';
}

export type ParamRules = Record<string, ParamRule>;

export const optionalParam = (rule: ParamRule): ParamRule => ({ ...rule, optional: true });
export const textParam = (more: Partial<ParamRule> = {}): ParamRule => ({ type: 'string', ...more });
export const integerParam = (min?: number, max?: number): ParamRule => ({ type: 'integer', min, max });
export const decimalParam = (min?: number, max?: number): ParamRule => ({ type: 'number', min, max });
export const flagParam: ParamRule = { type: 'boolean', optional: true };
export const formatParam = (name: string, more: Partial<ParamRule> = {}): ParamRule => ({
  type: 'string',
  format: name,
  ...more,
});
export const enumParam = (...values: string[]): ParamRule => ({ type: 'string', values });
export const propertyStringParam = (keys: Record<string, ParamRule>, more: Partial<ParamRule> = {}): ParamRule => ({
  type: 'string',
  keys,
  ...more,
});

export const vmidParam: ParamRule = { type: 'integer', format: 'pve-vmid', min: 100, max: 999999999 };
export const nodeParam: ParamRule = formatParam('pve-node');

export const UNKNOWN_PROPERTY = 'property is not defined in schema and the schema does not allow additional properties';
const missingProperty = 'property is missing and it is not optional';

function typeError(rule: ParamRule, value: string): string | undefined {
  const fits =
    rule.type === 'string' ||
    (rule.type === 'boolean' && (value === '0' || value === '1')) ||
    (rule.type === 'integer' && /^[+-]?\d+$/.test(value)) ||
    (rule.type === 'number' && /^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/.test(value));
  if (fits) return undefined;
  return `type check ('${rule.type}') failed - got '${value}'`;
}

function formatError(rule: ParamRule, value: string, path: string, pve?: '8.4' | '9.2'): string | undefined {
  if (rule.format) return formatCheck(rule.format)(value);
  if (!rule.keys) return undefined;
  const parsed = parseProperties(rule, value);
  if (typeof parsed === 'string') return parsed;
  const errors = verifyParams(rule.keys, parsed, pve);
  if (errors.size === 0) return undefined;
  return `format error\n${[...errors].map(([key, error]) => `${path}.${key}: ${error}\n`).join('')}`;
}

/** Splits `name=eth0,bridge=vmbr0` into its keys and values. A string as the result is Proxmox's complaint. */
export function parseProperties(rule: ParamRule, value: string): Record<string, string> | string {
  const parsed: Record<string, string> = {};
  for (const part of value.split(',')) {
    if (part.trim() === '') continue;
    const equalsAt = part.indexOf('=');
    const key = equalsAt < 0 ? rule.defaultKey : part.slice(0, equalsAt);
    const content = part.slice(equalsAt + 1);
    if (key === undefined) return 'value without key, but schema does not define a default key\n';
    if (key in parsed) return `duplicate key in comma-separated list property: ${key}\n`;
    parsed[key] = content;
  }
  return parsed;
}

function verifyValue(rule: ParamRule, value: string, path: string, pve?: '8.4' | '9.2'): string | undefined {
  const wrongType = typeError(rule, value);
  if (wrongType) return wrongType;
  const complaint = formatError(rule, value, path, pve);
  if (complaint) return `invalid format - ${complaint}`;
  if (rule.pattern && !rule.pattern.test(value)) return 'value does not match the regex pattern';
  if (rule.maxLength !== undefined && value.length > rule.maxLength) {
    return `value may only be ${rule.maxLength} characters long`;
  }
  if (rule.minLength !== undefined && value.length < rule.minLength) {
    return `value must be at least ${rule.minLength} characters long`;
  }
  if (rule.type === 'integer' || rule.type === 'number') {
    if (rule.max !== undefined && Number(value) > rule.max) return `value must have a maximum value of ${rule.max}`;
    if (rule.min !== undefined && Number(value) < rule.min) return `value must have a minimum value of ${rule.min}`;
  }
  const values = rule.valuesIn?.[pve ?? '9.2'] ?? rule.values;
  if (values && !values.includes(value)) {
    return `value '${value}' does not have a value in the enumeration '${values.join(', ')}'`;
  }
  return undefined;
}

/** The rule `net[n]` applies to `net3`. */
export function ruleFor(rules: ParamRules, name: string): ParamRule | undefined {
  if (Object.hasOwn(rules, name)) return rules[name];
  const indexed = /^([a-z]+)\d{1,3}$/.exec(name);
  if (!indexed) return undefined;
  const key = `${indexed[1]}[n]`;
  return Object.hasOwn(rules, key) ? rules[key] : undefined;
}

/** Maps the name of each bad parameter to its complaint. Values must be text, with booleans already `0` or `1`. */
export function verifyParams(
  rules: ParamRules,
  params: Record<string, string>,
  pve?: '8.4' | '9.2',
): Map<string, string> {
  const errors = new Map<string, string>();
  const existsInVersion = (rule: ParamRule | undefined) => rule && (!rule.only || !pve || rule.only === pve);
  for (const [name, value] of Object.entries(params)) {
    const rule = ruleFor(rules, name);
    if (!rule || !existsInVersion(rule)) {
      errors.set(name, UNKNOWN_PROPERTY);
      continue;
    }
    const error = verifyValue(rule, value, name, pve);
    if (error) errors.set(name, error);
  }
  for (const [name, rule] of Object.entries(rules)) {
    if (!rule.optional && existsInVersion(rule) && !name.endsWith('[n]') && !Object.hasOwn(params, name))
      errors.set(name, missingProperty);
  }
  return errors;
}

/** Proxmox reads on/yes/true as 1 and off/no/false as 0, lower case only, before it checks the type. */
export function normaliseBooleans(rules: ParamRules, params: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(params).map(([name, value]) => {
      if (ruleFor(rules, name)?.type !== 'boolean') return [name, value];
      if (/^(on|yes|true)$/.test(value)) return [name, '1'];
      if (/^(off|no|false)$/.test(value)) return [name, '0'];
      return [name, value];
    }),
  );
}
