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
# Ansible's tools demand an address. The project has no public one, so this is a reserved example domain.
repository: https://example.org/holdfast.sso
# All files that are not part of the collection. tests/project/allow_list.py writes these lines, and explains why.
build_ignore: [
  '*/.*', '*.egg-info', '*~', '*[Vv]ault*', 'playbooks/*[!l]', '', '[!CLRScdeimoprs]*', 'C', 'C[!HO]*', 'CH', 'CH[!A]*', 'CHA', 'CHA[!N]*', 'CHAN',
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
  'extens[!i]*', 'extensi', 'extensi[!o]*', 'extensio', 'extensio[!n]*', 'extension', 'extension[!s]*', 'extensions[!/]*', 'i', 'i[!n]*', 'in',
  'in[!v]*', 'inv', 'inv[!e]*', 'inve', 'inve[!n]*', 'inven', 'inven[!t]*', 'invent', 'invent[!o]*', 'invento', 'invento[!r]*', 'inventor',
  'inventor[!i]*', 'inventori', 'inventori[!e]*', 'inventorie', 'inventorie[!s]*', 'inventories[!/]*', 'inventories/[!ces]*', 'inventories/c',
  'inventories/c[!l]*', 'inventories/cl', 'inventories/cl[!u]*', 'inventories/clu', 'inventories/clu[!s]*', 'inventories/clus', 'inventories/clus[!t]*',
  'inventories/clust', 'inventories/clust[!e]*', 'inventories/cluste', 'inventories/cluste[!r]*', 'inventories/cluster[!/]*',
  'inventories/cluster/[!gh]*', 'inventories/cluster/h', 'inventories/cluster/h[!o]*', 'inventories/cluster/ho', 'inventories/cluster/ho[!s]*',
  'inventories/cluster/hos', 'inventories/cluster/hos[!t]*', 'inventories/cluster/host', 'inventories/cluster/host[!s]*', 'inventories/cluster/hosts',
  'inventories/cluster/hosts[!.]*', 'inventories/cluster/hosts.', 'inventories/cluster/hosts.[!y]*', 'inventories/cluster/g',
  'inventories/cluster/g[!r]*', 'inventories/cluster/gr', 'inventories/cluster/gr[!o]*', 'inventories/cluster/gro', 'inventories/cluster/gro[!u]*',
  'inventories/cluster/grou', 'inventories/cluster/grou[!p]*', 'inventories/cluster/group', 'inventories/cluster/group[!_s]*',
  'inventories/cluster/groups', 'inventories/cluster/groups[!.]*', 'inventories/cluster/groups.', 'inventories/cluster/groups.[!y]*',
  'inventories/cluster/group_', 'inventories/cluster/group_[!v]*', 'inventories/cluster/group_v', 'inventories/cluster/group_v[!a]*',
  'inventories/cluster/group_va', 'inventories/cluster/group_va[!r]*', 'inventories/cluster/group_var', 'inventories/cluster/group_var[!s]*',
  'inventories/cluster/group_vars[!/]*', 'inventories/cluster/group_vars/[!a]*', 'inventories/cluster/group_vars/a',
  'inventories/cluster/group_vars/a[!l]*', 'inventories/cluster/group_vars/al', 'inventories/cluster/group_vars/al[!l]*',
  'inventories/cluster/group_vars/all', 'inventories/cluster/group_vars/all[!.]*', 'inventories/cluster/group_vars/all.',
  'inventories/cluster/group_vars/all.[!y]*', 'inventories/e', 'inventories/e[!m]*', 'inventories/em', 'inventories/em[!b]*', 'inventories/emb',
  'inventories/emb[!e]*', 'inventories/embe', 'inventories/embe[!d]*', 'inventories/embed', 'inventories/embed[!d]*', 'inventories/embedd',
  'inventories/embedd[!e]*', 'inventories/embedde', 'inventories/embedde[!d]*', 'inventories/embedded[!/]*', 'inventories/embedded/[!gh]*',
  'inventories/embedded/h', 'inventories/embedded/h[!o]*', 'inventories/embedded/ho', 'inventories/embedded/ho[!s]*', 'inventories/embedded/hos',
  'inventories/embedded/hos[!t]*', 'inventories/embedded/host', 'inventories/embedded/host[!s]*', 'inventories/embedded/hosts',
  'inventories/embedded/hosts[!.]*', 'inventories/embedded/hosts.', 'inventories/embedded/hosts.[!y]*', 'inventories/embedded/g',
  'inventories/embedded/g[!r]*', 'inventories/embedded/gr', 'inventories/embedded/gr[!o]*', 'inventories/embedded/gro', 'inventories/embedded/gro[!u]*',
  'inventories/embedded/grou', 'inventories/embedded/grou[!p]*', 'inventories/embedded/group', 'inventories/embedded/group[!_s]*',
  'inventories/embedded/groups', 'inventories/embedded/groups[!.]*', 'inventories/embedded/groups.', 'inventories/embedded/groups.[!y]*',
  'inventories/embedded/group_', 'inventories/embedded/group_[!v]*', 'inventories/embedded/group_v', 'inventories/embedded/group_v[!a]*',
  'inventories/embedded/group_va', 'inventories/embedded/group_va[!r]*', 'inventories/embedded/group_var', 'inventories/embedded/group_var[!s]*',
  'inventories/embedded/group_vars[!/]*', 'inventories/embedded/group_vars/[!a]*', 'inventories/embedded/group_vars/a',
  'inventories/embedded/group_vars/a[!l]*', 'inventories/embedded/group_vars/al', 'inventories/embedded/group_vars/al[!l]*',
  'inventories/embedded/group_vars/all', 'inventories/embedded/group_vars/all[!.]*', 'inventories/embedded/group_vars/all.',
  'inventories/embedded/group_vars/all.[!y]*', 'inventories/s', 'inventories/s[!t]*', 'inventories/st', 'inventories/st[!a]*', 'inventories/sta',
  'inventories/sta[!n]*', 'inventories/stan', 'inventories/stan[!d]*', 'inventories/stand', 'inventories/stand[!b]*', 'inventories/standb',
  'inventories/standb[!y]*', 'inventories/standby[!/]*', 'inventories/standby/[!gh]*', 'inventories/standby/h', 'inventories/standby/h[!o]*',
  'inventories/standby/ho', 'inventories/standby/ho[!s]*', 'inventories/standby/hos', 'inventories/standby/hos[!t]*', 'inventories/standby/host',
  'inventories/standby/host[!s]*', 'inventories/standby/hosts', 'inventories/standby/hosts[!.]*', 'inventories/standby/hosts.',
  'inventories/standby/hosts.[!y]*', 'inventories/standby/g', 'inventories/standby/g[!r]*', 'inventories/standby/gr', 'inventories/standby/gr[!o]*',
  'inventories/standby/gro', 'inventories/standby/gro[!u]*', 'inventories/standby/grou', 'inventories/standby/grou[!p]*', 'inventories/standby/group',
  'inventories/standby/group[!_s]*', 'inventories/standby/groups', 'inventories/standby/groups[!.]*', 'inventories/standby/groups.',
  'inventories/standby/groups.[!y]*', 'inventories/standby/group_', 'inventories/standby/group_[!v]*', 'inventories/standby/group_v',
  'inventories/standby/group_v[!a]*', 'inventories/standby/group_va', 'inventories/standby/group_va[!r]*', 'inventories/standby/group_var',
  'inventories/standby/group_var[!s]*', 'inventories/standby/group_vars[!/]*', 'inventories/standby/group_vars/[!a]*',
  'inventories/standby/group_vars/a', 'inventories/standby/group_vars/a[!l]*', 'inventories/standby/group_vars/al',
  'inventories/standby/group_vars/al[!l]*', 'inventories/standby/group_vars/all', 'inventories/standby/group_vars/all[!.]*',
  'inventories/standby/group_vars/all.', 'inventories/standby/group_vars/all.[!y]*', 'm', 'm[!e]*', 'me', 'me[!t]*', 'met', 'met[!a]*', 'meta[!/]*',
  'o', 'o[!c]*', 'oc', 'oc[!f]*', 'ocf[!/]*', 'p', 'p[!l]*', 'pl', 'pl[!au]*', 'pla', 'pla[!y]*', 'play', 'play[!b]*', 'playb', 'playb[!o]*', 'playbo',
  'playbo[!o]*', 'playboo', 'playboo[!k]*', 'playbook', 'playbook[!s]*', 'playbooks[!/]*', 'plu', 'plu[!g]*', 'plug', 'plug[!i]*', 'plugi',
  'plugi[!n]*', 'plugin', 'plugin[!s]*', 'plugins[!/]*', 'r', 'r[!o]*', 'ro', 'ro[!l]*', 'rol', 'rol[!e]*', 'role', 'role[!s]*', 'roles[!/]*', 's',
  's[!ac]*', 'sa', 'sa[!m]*', 'sam', 'sam[!p]*', 'samp', 'samp[!l]*', 'sampl', 'sampl[!e]*', 'sample', 'sample[!s]*', 'samples[!/]*', 'sc', 'sc[!r]*',
  'scr', 'scr[!i]*', 'scri', 'scri[!p]*', 'scrip', 'scrip[!t]*', 'script', 'script[!s]*', 'scripts[!/]*', 'scripts/[!w]*', 'scripts/w',
  'scripts/w[!h]*', 'scripts/wh', 'scripts/wh[!e]*', 'scripts/whe', 'scripts/whe[!e]*', 'scripts/whee', 'scripts/whee[!l]*'
]
