// Text and elements. Names, hosts and reasons are untrusted, and reach the document only as text nodes.

const at = id => document.getElementById(id);

/** Creates an element. A string in place of the attributes is its class. */
function make(tag, attributes, ...children) {
  const element = document.createElement(tag);
  const entries = Object.entries(typeof attributes === 'string' ? {class: attributes} : attributes);
  entries.forEach(([name, value]) => element.setAttribute(name, value));
  element.append(...present(children));
  return element;
}

const present = children => children.flat().filter(child => child);

/** Changes only the nodes that differ, so that an update keeps the focus, a selection and a click under way. */
function fill(parent, ...children) {
  const wanted = present(children).map(child => typeof child === 'string' ? new Text(child) : child);
  wanted.forEach((node, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.append(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (old instanceof Element) copy(node, old);
    else if (old.data !== node.data) old.data = node.data;
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function copy(from, to) {
  to.getAttributeNames().filter(name => !from.hasAttribute(name)).forEach(name => to.removeAttribute(name));
  for (const {name, value} of from.attributes) {
    if (to.getAttribute(name) !== value) to.setAttribute(name, value);
  }
  fill(to, ...from.childNodes);
}

const INVISIBLE = /([\p{Cf}\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\u2800]|(?! )\p{Zs}|^ +| +$| {2,})/u;

/** Returns untrusted text, with a label for each direction mark, odd space or other invisible character. */
function untrusted(text, style = '') {
  const label = part => part[0] !== ' '
    ? 'U+' + part.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')
    : part.length === 1 ? 'space' : `${part.length} spaces`;
  const parts = text.split(INVISIBLE).map((part, i) => i % 2 ? make('span', 'odd', label(part)) : part);
  return make('bdi', {class: style, dir: 'ltr'}, parts);
}

const named = name => untrusted(name, 'name');
const number = n => n.toLocaleString('en');
const counted = (n, one, many = one + 's') => `${number(n)} ${n === 1 ? one : many}`;

function duration(millis) {
  if (millis === undefined) return '–';
  const seconds = Math.max(0, Math.round(millis / 1000));
  if (seconds < 100) return `${seconds} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
}

const clientId = holder => holder.slice(16, 28);

/** Returns a holder or a waiter in words. */
const who = entry => entry.application === undefined
  ? `client ${clientId(entry.holder)}`
  : `${entry.application} on ${entry.host}`;
