// What the type-checked scripts use of data.js.

declare function verdict(word: string): HTMLElement;
declare function command(text: string): HTMLElement[];
