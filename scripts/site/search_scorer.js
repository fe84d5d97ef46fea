// Ranks the results of the search. The weights are Sphinx's own. Pages for users come before the internals and the changelog.
var Scorer = {
  score: ([page, , , , score]) => {
    if (/^docs\/(guide|operations|runbooks)\//.test(page)) return score + 1;
    return /^(docs\/internals\/|tests\/|CHANGELOG|CONTRIBUTING)/.test(page) ? score / 4 : score;
  },
  objNameMatch: 11, objPartialMatch: 6, objPrio: {}, objPrioDefault: 0,
  title: 15, partialTitle: 7, term: 5, partialTerm: 2,
};
