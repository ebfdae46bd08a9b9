// The configuration of VitePress. It runs as target/site-build/.vitepress/config.js.
import { slug } from 'github-slugger'
import { defineConfig } from 'vitepress'
import { pages, repository, sections, siteUrl } from '../site.js'

const [home] = pages

export default defineConfig({
  title: home.title,
  description: home.summary,
  base: new URL(siteUrl, 'http://localhost').pathname,
  srcDir: 'pages',
  outDir: '../site',
  ignoreDeadLinks: 'localhostLinks',
  head: [
    // The site has no icon. Without this line, browsers ask for one.
    ['link', { rel: 'icon', href: 'data:,' }],
    // Examples have up to 120 columns, and the default width shows 80.
    ['style', {}, '#app .VPDoc .content-container { max-width: none }'],
    // The table of stores has nine columns.
    ['style', {}, '#app .vp-doc :is(th, td) { padding: 6px 8px }'],
    ['style', { media: '(min-width: 1720px)' }, 'html:root { --vp-layout-max-width: 1720px }'],
  ],
  // Pages must have the same anchors and the same text as on GitHub, where braces have no meaning.
  markdown: {
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    config(markdown) {
      const code = markdown.renderer.rules.code_inline
      markdown.renderer.rules.code_inline = (...args) => code(...args).replace('<code', '<code v-pre')
      // Vue drops a line break between two elements, which would join two links or code spans.
      markdown.renderer.rules.softbreak = () => ' '
    },
  },
  themeConfig: {
    nav: [
      // The target keeps the router of VitePress from loading Javadoc as one of its pages.
      { text: 'Javadoc', link: '/javadoc/index.html', target: '_self' },
    ],
    sidebar: sections.map((section) => ({
      text: section.title,
      items: section.pages.map((page) => ({
        text: page === home ? 'Getting started' : page.title,
        link: `/${page.path}`,
      })),
    })),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true } },
    socialLinks: [{ icon: 'github', link: repository }],
  },
})
