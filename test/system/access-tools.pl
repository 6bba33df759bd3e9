#!/usr/bin/perl
# Stands in for pveum, pvesh and proxmox-backup-manager. Each line of /etc/access is a user, token, role, right or hook.
use strict;
use warnings;
use JSON::PP;

open my $in, '<', '/etc/access' or die $!;
chomp(my @lines = <$in>);

sub list {
    my ($pattern) = @_;
    print encode_json([map { /^$pattern$/ ? {%+} : () } @lines]);
    exit;
}

sub remove {
    my ($line) = @_;
    die "there is no $line\n" if !grep { $_ eq $line } @lines;
    open my $out, '>', '/etc/access' or die $!;
    print {$out} map { "$_\n" } grep { $_ ne $line } @lines;
    exit;
}

# Proxmox VE keeps the rights of a deleted token, and warns of them.
for my $id (map { /^acl (\S+\@pve!\S+)/ } @lines) {
    warn "user config - ignore invalid acl token '$id'\n" if !grep { $_ eq "token $id" } @lines;
}

local $_ = join ' ', $0 =~ s{.*/}{}r =~ s/proxmox-backup-manager/pbs/r, @ARGV;
if (s/ --output-format json$//) {
    list('user (?<userid>.*)') if /^\w+ user list$/;
    list('role (?<roleid>.*)') if /^pveum role list$/;
    list('acl (?<ugid>\S+) (?<roleid>\S+) (?<path>\S+)') if /^\w+ acl list$/;
    list("token $1!(?<tokenid>.*)") if /^pveum user token list (\S+)$/;
    list("token (?<tokenid>$1!.*)") if /^pbs user list-tokens (\S+)$/;
    list("$1/(?<name>.*)") if /^pvesh get (\S+)$/;
}
remove("token $1!$2") if /^(?:pveum user token remove|pbs user delete-token) (\S+) (\S+)$/;
remove("user $1") if /^(?:pveum user delete|pbs user remove) (\S+)$/;
remove("role $1") if /^pveum role delete (\S+)$/;
remove("acl $3 $2 $1") if /^pbs acl update (\S+) (\S+) --auth-id (\S+) --delete true$/;
remove("acl $3 $2 $1") if /^pveum acl delete (\S+) --roles (\S+) --tokens (\S+)$/;
remove("$1") if /^pvesh delete (\S+)$/;
die "unknown command: $_\n";
