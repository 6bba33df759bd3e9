import { z } from 'zod';
import { configSchema } from './schema.ts';

/** Describes the config for editors and the manual. `x-default` is a default that is shown, but not filled in. */
export const configJsonSchema = () =>
  z.toJSONSchema(configSchema, {
    io: 'input',
    unrepresentable: 'any',
    override({ jsonSchema }) {
      if ('x-default' in jsonSchema) jsonSchema.default = jsonSchema['x-default'];
    },
  });
