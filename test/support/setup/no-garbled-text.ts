import { afterEach, expect } from 'vitest';
import { takeGarbled } from '../platforms/garbled-text.ts';

afterEach(() => expect(takeGarbled(), 'texts for people that hold [object Object], undefined or NaN').toEqual([]));
