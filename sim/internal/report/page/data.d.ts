// What the type-checked scripts use of data.js.

declare function verdict(word: string): HTMLElement;
declare function command(text: string, caveat?: string): HTMLElement[];
declare function link(changes: Record<string, string | number | undefined>): string;
declare function go(changes: Record<string, string | number | undefined>): void;
declare function within(n: number, least: number, most: number): number;
