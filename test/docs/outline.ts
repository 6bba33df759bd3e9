import { z } from 'zod';
import { configSchema } from '../../src/config/schema.ts';

/** `src/config/outline.json`: the JSON Schema of the config, without its texts and limits. */
export function outlineText(): string {
  const schema = z.toJSONSchema(configSchema, {
    unrepresentable: 'any',
    io: 'input',
    override({ jsonSchema }) {
      for (const key of UNUSED) delete jsonSchema[key];
    },
  });
  return `${JSON.stringify(schema)}\n`;
}

const UNUSED = ['description', 'default', 'examples', 'pattern', 'minimum', 'maximum', 'minLength', 'required'];
