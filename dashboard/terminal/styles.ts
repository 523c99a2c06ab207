/**
 * xterm.js writes `<style>` elements and `style` attributes, which the content security policy forbids. The policy does allow the CSS object
 * model, so this hands xterm.js elements that use that. Returns a function that undoes it.
 */
export function allowStyles(): () => void {
  const sheets = new Set<CSSStyleSheet>();
  const factory: { createElement: (name: string) => HTMLElement } = document;
  const create = factory.createElement.bind(document);
  const createStyle = (): HTMLElement => {
    const sheet = new CSSStyleSheet();
    sheets.add(sheet);
    document.adoptedStyleSheets.push(sheet);
    const set = (text: string): void => sheet.replaceSync(text);
    return Object.defineProperty(create('template'), 'textContent', { set });
  };
  const createElement = (name: string): HTMLElement => {
    if (name === 'style') return createStyle();
    const element = create(name);
    if (name === 'span') element.setAttribute = setAttribute;
    return element;
  };
  // The option `documentOverride` does not reach all of xterm.js.
  Object.defineProperty(document, 'createElement', { value: createElement, configurable: true });
  return () => {
    Reflect.deleteProperty(document, 'createElement');
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((each) => !sheets.has(each));
  };
}

function setAttribute(this: HTMLElement, name: string, value: string): void {
  if (name === 'style') this.style.cssText = value;
  else Element.prototype.setAttribute.call(this, name, value);
}
