# Stands in for Proxmox VE's module. The configuration is the file $SCENE, and what is sent is added to the file $SENT.
# Like the real one, it returns no result and logs a line for each target. The scene has these keys:
#
#   matchers, targets  the configuration; a target can have an `error`, or be `slow` until the file $SENT.go is there
#   matched            the targets that the matchers choose
#   log                the format of the log: that of version 9 (default), `coloured`, or `none`
#   fails, hangs       the configuration cannot be read
#   version            8.2 has neither common_template_data nor get_targets
package PVE::Notify;

use strict;
use warnings;

use JSON::PP;

open(my $file, '<', $ENV{SCENE}) or die "$!\n";
my $scene = decode_json(do { local $/; <$file> });
my $cluster;

sub PVE::Cluster::cfs_update { $cluster = { name => 'stretch' } }
sub PVE::Cluster::get_clinfo { return { cluster => $cluster } }

sub PVE::Notify::Config::get_matchers { return $scene->{matchers} // [] }

if ($scene->{version}) {
    for my $type (qw(sendmail smtp gotify)) {
        no strict 'refs';
        *{"PVE::Notify::Config::get_${type}_endpoints"} = sub {
            return [map { +{ name => $_->{name}, disable => $_->{disable} } } grep { $_->{type} eq $type } @{ $scene->{targets} }];
        };
    }
} else {
    no warnings 'once';
    *PVE::Notify::Config::get_targets = sub { return $scene->{targets} // [] };
    *common_template_data = sub {
        return { hostname => 'pve1', fqdn => 'pve1.example.org', $cluster ? ('cluster-name' => $cluster->{name}) : () };
    };
}

sub read_config {
    sleep 60 if $scene->{hangs};
    die "$scene->{fails}\n" if $scene->{fails};
    return bless {}, 'PVE::Notify::Config';
}

sub log_line {
    my ($level, $text) = @_;
    my $format = $scene->{log} // '';
    return if $format eq 'none' || $level eq 'INFO' && ($ENV{PVE_LOG} // 'info') ne 'info';

    print STDERR $format eq 'coloured' ? "\e[32m$level\e[0m \e[2mproxmox_notify:\e[0m $text\e[0m\n" : "$level: $text\n";
}

sub notify {
    my ($severity, $template, $data, $fields) = @_;

    open(my $sent, '>>', $ENV{SENT}) or die "$!\n";
    print $sent encode_json({ severity => $severity, template => $template, data => $data, fields => $fields });
    close($sent);

    for my $name (@{ $scene->{matched} // [] }) {
        my ($target) = grep { $_->{name} eq $name } @{ $scene->{targets} };
        select(undef, undef, undef, 0.01) while $target && $target->{slow} && !-e "$ENV{SENT}.go";

        if (!$target) {
            log_line('ERROR', "could not notify via target '$name', it does not exist");
        } elsif ($target->{disable}) {
            log_line('INFO', "skipping disabled target '$name'");
        } elsif (my $why = $target->{error}) {
            log_line('ERROR', "could not notify via target `$name`: could not notify via endpoint(s): $name: $why");
        } else {
            log_line('INFO', "notified via target `$name`");
        }
    }
}

1;
