// Ranks the results of a search, points each to its best section, and adds an excerpt. See excerpts.py.
"use strict";

document.addEventListener("DOMContentLoaded", () => {
  const BEFORE = 70;
  const LENGTH = 220;
  const query = (new URLSearchParams(location.search).get("q") ?? "").trim().toLowerCase();
  const stemmer = new Stemmer();
  const words = splitQuery(query).filter((word) => !stopwords.has(word));
  // What to look for, the best first: the whole query, its words, and their stems.
  const terms = [...new Set([query, ...words, ...words.map((word) => stemmer.stemWord(word))])];

  // The glossary and the lists of arguments define a word in the form "word: meaning".
  const definitionIn = (text) => `. ${text.toLowerCase()}`.indexOf(`. ${query}: `);

  function score([, heading, text]) {
    const inHeading = terms.filter((term) => heading.toLowerCase().includes(term));
    const counts = terms.map((term) => text.toLowerCase().split(term).length - 1);
    const inText = counts.reduce((sum, count) => sum + (count && 10 + Math.min(count, 9)), 0);
    return 20 * inHeading.length + inText + (definitionIn(text) < 0 ? 0 : 20);
  }

  // A definition is the likeliest aim of a search, and a model's source or a page for developers the least likely.
  function weight(page) {
    if (page === "glossary.html") return 3;
    return /^(gallery\/|architecture|benchmarks|contributing|upgrading)/.test(page) ? 0.5 : 1;
  }

  // Sphinx gives the same score to all pages that have a word, and would list them by their titles.
  Scorer.score = ([name, , , , points]) => {
    const page = `${name}.html`;
    const best = Math.max(0, ...(SECTIONS[page] ?? []).map(score));
    return points + Math.min((weight(page) * best) / (10 * terms.length), 5);
  };

  function excerpt(text) {
    const paragraph = document.createElement("p");
    const lower = text.toLowerCase();
    const term = terms.find((term) => lower.includes(term)) ?? "";  // only the heading may have it
    const at = [definitionIn(text), ` ${lower}`.indexOf(` ${term}`), lower.indexOf(term)].find((place) => place >= 0);
    const start = at > BEFORE ? text.lastIndexOf(" ", at - BEFORE) + 1 : 0;
    const space = text.indexOf(" ", Math.max(start + LENGTH, at + term.length));
    const mark = document.createElement("mark");
    mark.textContent = text.slice(at, at + term.length);
    const rest = space < 0 ? text.slice(at + term.length) : `${text.slice(at + term.length, space)} …`;
    paragraph.append(start ? "… " : "", text.slice(start, at), mark, rest);
    return paragraph;
  }

  function complete(item) {
    const link = item.querySelector("a");
    const [page, anchor] = link.getAttribute("href").split("#");
    const sections = SECTIONS[page] ?? [];
    let section = sections.find(([id]) => id === anchor);
    if (!section && sections.length) {
      section = sections.reduce((best, other) => (score(other) > score(best) ? other : best));
      if (section !== sections[0]) {
        link.href = `${page}#${section[0]}`;
        link.append(` > ${section[1]}`);
      }
    }
    const isRepeated = [...item.parentNode.querySelectorAll("li.complete > a")].some((other) => other.href === link.href);
    item.hidden = isRepeated;
    item.classList.add("complete");
    if (section) item.append(excerpt(section[2]));
  }

  // The index has no marks such as ◐, and no small words such as "own", so these are looked up as they are.
  function addLiteralMatches(list, summary) {
    const literal = query.replace(/[^\w\s]/g, "\\$&");
    const pattern = new RegExp(`(?<!\\w)${literal}(?!\\w)`, "i");
    const matches = Object.entries(SECTIONS).flatMap(([page, sections]) =>
      sections.filter(([, heading, text]) => pattern.test(`${heading} ${text}`)).map((section) => ({ page, section })),
    );
    const rank = ({ page, section }) => score(section) * weight(page);
    for (const { page, section } of matches.sort((a, b) => rank(b) - rank(a))) {
      const link = list.appendChild(document.createElement("li")).appendChild(document.createElement("a"));
      const [first] = SECTIONS[page];
      link.href = `${page}#${section[0]}`;
      link.textContent = section === first ? first[1] : `${first[1]} > ${section[1]}`;
    }
    if (matches.length) summary.textContent = `Sections with this text: ${matches.length}.`;
  }

  const results = document.getElementById("search-results");

  function completeAll() {
    const list = results.querySelector("ul.search");
    const summary = results.querySelector(".search-summary");
    if (query && summary?.textContent && !list.children.length) addLiteralMatches(list, summary);
    results.querySelectorAll("li:not(.complete)").forEach(complete);
  }

  new MutationObserver(completeAll).observe(results, { childList: true, subtree: true });
  completeAll();
});
