import type { Chart } from '../picture.ts';
import { fileSize, percent, size } from './format.ts';

/** A value of a chart, written the same in its picture and in its words. */
export function amount(value: number, unit: Chart['unit']): string {
  if (unit === 'fraction') return percent(value);
  return unit === 'bytes' ? size(value) : `${fileSize(Math.round(value))}/s`;
}
