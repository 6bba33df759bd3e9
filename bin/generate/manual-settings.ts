import { configJsonSchema } from '../../src/config/json-schema.ts';
import { configSchema } from '../../src/config/schema.ts';
import { markdownTable } from './markdown-table.ts';

/** The part of a JSON Schema that the table of settings reads. */
interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly format?: string;
  readonly pattern?: string;
  readonly items?: JsonSchema | false;
  readonly prefixItems?: readonly JsonSchema[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: JsonSchema | false;
  readonly anyOf?: readonly JsonSchema[];
  readonly 'x-unit'?: string;
}

export interface DocumentedSetting {
  /** The whole path, such as `clusters.NAME.house.ct.disk`. */
  readonly key: string;
  readonly type: string;
  /** The default as it would stand in the file, or `required` where nothing works without a value. */
  readonly unset: string;
  readonly about: string;
}

/** In these blocks people choose the keys themselves. The table shows a placeholder instead. */
const PLACEHOLDERS: Readonly<Record<string, string>> = {
  clusters: 'NAME',
  people: 'ID',
  roles: 'ROLE',
  sites: 'PLACE',
  nodes: 'NODE',
};

/** Every setting of the config, in the order of its schema. */
export function documentedSettings(): readonly DocumentedSetting[] {
  const root = configJsonSchema() as JsonSchema;
  // The forms of one block, such as alerts on three platforms, share most of their keys. The first form counts.
  const byKey = new Map<string, DocumentedSetting>();
  for (const setting of settingsOfBlock(root, '', '')) {
    if (!byKey.has(setting.key)) byKey.set(setting.key, setting);
  }
  return [...byKey.values()];
}

function settingsOfBlock(block: JsonSchema, path: string, blockDescription: string): DocumentedSetting[] {
  return Object.entries(block.properties ?? {}).flatMap(([name, schema]) => {
    const key = path ? `${path}.${name}` : name;
    const about = schema.description ?? blockDescription;
    if (schema.items) {
      const itemForms = blocksAmong(schema.items.anyOf ?? [schema.items]);
      if (itemForms.length > 0) return settingsOfForms(itemForms, `${key}[]`, about);
    }
    const forms = blocksAmong(schema.anyOf ?? []);
    if (forms.length > 0) return settingsOfForms(forms, key, about);
    if (schema.properties) return settingsOfBlock(schema, key, about);
    const namedBlock = schema.additionalProperties || undefined;
    if (namedBlock?.properties) return settingsOfBlock(namedBlock, `${key}.${PLACEHOLDERS[name] ?? 'NAME'}`, '');
    const unset = block.required?.includes(name) ? 'required' : describeDefault(schema);
    return [{ key, type: describeType(schema), unset, about }];
  });
}

const blocksAmong = (schemas: readonly JsonSchema[]) => schemas.filter((schema) => schema.properties);

/** What one form of a block requires, another does not, so the table calls nothing of them required. */
function settingsOfForms(forms: readonly JsonSchema[], path: string, description: string): DocumentedSetting[] {
  return forms.flatMap((form) => settingsOfBlock({ ...form, required: [] }, path, description));
}

function describeType(schema: JsonSchema): string {
  if (schema.enum) return schema.enum.map((value) => `\`${value}\``).join(', ');
  if (schema.anyOf?.[0]?.['x-unit']) return `${describeType(schema.anyOf[0])}, or with its unit`;
  if (schema.anyOf?.[1]?.type === 'object') return `${describeType({ ...schema.anyOf[0] })}, or such by name`;
  if (schema.prefixItems) return `list of ${schema.prefixItems.length} numbers`;
  if (schema.type === 'array') return `list of ${describeItems(schema)}`;
  if (schema.type === 'object') return describeNamedValues(schema);
  if (schema.type === 'boolean') return '`true`, `false`';
  if (schema.type === 'integer' || schema.type === 'number') return describeRange(schema);
  if (schema.pattern?.includes('(min|h|d')) return 'duration';
  return schema.format === 'uri' ? 'address' : 'text';
}

function describeItems({ items }: JsonSchema): string {
  if (!items) return 'values';
  const type = describeType(items);
  if (type === 'address') return 'addresses';
  return type.replace(/^number\b/, 'numbers');
}

function describeNamedValues({ additionalProperties }: JsonSchema): string {
  if (additionalProperties && additionalProperties.type === 'array') return 'lists of text by name';
  return 'text by name';
}

function describeRange({ minimum, maximum }: JsonSchema): string {
  if (minimum === undefined) return 'number';
  if (maximum === undefined || maximum >= Number.MAX_SAFE_INTEGER) return `number from ${minimum}`;
  return `${minimum} to ${maximum}`;
}

function describeDefault({ default: value }: JsonSchema): string {
  if (value === undefined) return '–';
  if (value !== null && typeof value === 'object' && Object.keys(value).length === 0) return 'none';
  if (Array.isArray(value)) return `\`[${value.join(', ')}]\``;
  return `\`${String(value)}\``;
}

export function settingsTable(): string {
  // The store has its default on the union, not on its branches.
  const defaultStore = configSchema.shape.store.parse(undefined) as { file: string };
  const rows = documentedSettings().map(({ key, type, unset, about }) => {
    const shownDefault = key === 'store.file' ? `\`${defaultStore.file}\`` : unset;
    return [`\`${key}\``, type, shownDefault, about];
  });
  return markdownTable(['Setting', 'Type', 'Default', 'What it is'], rows);
}
