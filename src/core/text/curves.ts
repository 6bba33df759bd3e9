import type { Chart } from '../picture.ts';
import { fileSize, percent, size } from './format.ts';

/** Writes a value of a chart, so that its picture and its text agree. */
export function amount(value: number, unit: Chart['unit']): string {
  if (unit === 'fraction') return percent(value);
  if (unit === 'bytes') return size(value);
  return `${fileSize(Math.round(value))}/s`;
}
