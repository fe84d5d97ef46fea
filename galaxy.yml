---
namespace: holdfast
name: sso
version: 0.2.0
readme: README.md
authors:
  - Holdfast maintainers
description: A highly available master secret server, and the SSO servers around it, for Linux
license:
  - GPL-3.0-or-later
tags:
  - security
  - infrastructure
  - linux
  - database
dependencies:
  community.crypto: ">=3.0.0"
  community.postgresql: ">=4.0.0"
repository: https://github.com/holdfast/holdfast.sso
# All files that are not part of the collection. tests/unit/allow_list.py writes these lines, and explains why.
build_ignore: [
  '*/.*', '*.egg-info', '*~', '*[Vv]ault*', 'playbooks/*[!l]', '[!CLRScdemoprs]*', 'C', 'C[!HO]*', 'CH', 'CH[!A]*', 'CHA', 'CHA[!N]*', 'CHAN',
  'CHAN[!G]*', 'CHANG', 'CHANG[!E]*', 'CHANGE', 'CHANGE[!L]*', 'CHANGEL', 'CHANGEL[!O]*', 'CHANGELO', 'CHANGELO[!G]*', 'CO', 'CO[!N]*', 'CON',
  'CON[!T]*', 'CONT', 'CONT[!R]*', 'CONTR', 'CONTR[!I]*', 'CONTRI', 'CONTRI[!B]*', 'L', 'L[!I]*', 'LI', 'LI[!C]*', 'LIC', 'LIC[!E]*', 'LICE',
  'LICE[!N]*', 'LICEN', 'LICEN[!S]*', 'LICENS', 'LICENS[!E]*', 'LICENSE[!/]*', 'R', 'R[!E]*', 'RE', 'RE[!A]*', 'REA', 'REA[!D]*', 'READ', 'READ[!M]*',
  'READM', 'READM[!E]*', 'S', 'S[!E]*', 'SE', 'SE[!C]*', 'SEC', 'SEC[!U]*', 'SECU', 'SECU[!R]*', 'SECUR', 'SECUR[!I]*', 'SECURI', 'SECURI[!T]*',
  'SECURIT', 'SECURIT[!Y]*', 'c', 'c[!h]*', 'ch', 'ch[!a]*', 'cha', 'cha[!n]*', 'chan', 'chan[!g]*', 'chang', 'chang[!e]*', 'change', 'change[!l]*',
  'changel', 'changel[!o]*', 'changelo', 'changelo[!g]*', 'changelog', 'changelog[!s]*', 'changelogs[!/]*', 'd', 'd[!ao]*', 'da', 'da[!e]*', 'dae',
  'dae[!m]*', 'daem', 'daem[!o]*', 'daemo', 'daemo[!n]*', 'daemon[!/]*', 'daemon/[!prs]*', 'daemon/p', 'daemon/p[!y]*', 'daemon/py', 'daemon/py[!p]*',
  'daemon/pyp', 'daemon/pyp[!r]*', 'daemon/pypr', 'daemon/pypr[!o]*', 'daemon/pypro', 'daemon/pypro[!j]*', 'daemon/r', 'daemon/r[!e]*', 'daemon/re',
  'daemon/re[!q]*', 'daemon/req', 'daemon/req[!u]*', 'daemon/requ', 'daemon/requ[!i]*', 'daemon/requi', 'daemon/requi[!r]*', 'daemon/requir',
  'daemon/requir[!e]*', 'daemon/require', 'daemon/require[!m]*', 'daemon/s', 'daemon/s[!r]*', 'daemon/sr', 'daemon/sr[!c]*', 'daemon/src[!/]*', 'do',
  'do[!c]*', 'doc', 'doc[!s]*', 'docs[!/]*', 'e', 'e[!x]*', 'ex', 'ex[!t]*', 'ext', 'ext[!e]*', 'exte', 'exte[!n]*', 'exten', 'exten[!s]*', 'extens',
  'extens[!i]*', 'extensi', 'extensi[!o]*', 'extensio', 'extensio[!n]*', 'extension', 'extension[!s]*', 'extensions[!/]*', 'm', 'm[!e]*', 'me',
  'me[!t]*', 'met', 'met[!a]*', 'meta[!/]*', 'o', 'o[!c]*', 'oc', 'oc[!f]*', 'ocf[!/]*', 'p', 'p[!l]*', 'pl', 'pl[!au]*', 'pla', 'pla[!y]*', 'play',
  'play[!b]*', 'playb', 'playb[!o]*', 'playbo', 'playbo[!o]*', 'playboo', 'playboo[!k]*', 'playbook', 'playbook[!s]*', 'playbooks[!/]*', 'plu',
  'plu[!g]*', 'plug', 'plug[!i]*', 'plugi', 'plugi[!n]*', 'plugin', 'plugin[!s]*', 'plugins[!/]*', 'r', 'r[!o]*', 'ro', 'ro[!l]*', 'rol', 'rol[!e]*',
  'role', 'role[!s]*', 'roles[!/]*', 's', 's[!c]*', 'sc', 'sc[!r]*', 'scr', 'scr[!i]*', 'scri', 'scri[!p]*', 'scrip', 'scrip[!t]*', 'script',
  'script[!s]*', 'scripts[!/]*', 'scripts/[!w]*', 'scripts/w', 'scripts/w[!h]*', 'scripts/wh', 'scripts/wh[!e]*', 'scripts/whe', 'scripts/whe[!e]*',
  'scripts/whee', 'scripts/whee[!l]*'
]
