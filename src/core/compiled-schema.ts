import { z } from 'zod';
import { perObject } from './per-object.ts';

const compile = perObject((schema: z.ZodType) => z.compile(schema));

/** The same schema, quicker. It pays for one that is made once, at the top of its file. */
export const compiled = <S extends z.ZodType>(schema: S): S => compile(schema) as S;
