namespace Synod.Node.Checkup;

/// <summary>The names that <c>synod check --ignore</c> knows. A test compares them with the manual.</summary>
internal static class CheckNames
{
    public static IReadOnlyList<string> All { get; } =
    [
        "absent", "alarm", "apply_stalled", "authority_key", "authority_open", "backup_failed", "backup_old",
        "backup_room", "certificate_ends", "certificate_refused", "changing", "chunks_missing",
        "client_certificate_ends", "clock", "connections", "copied", "cut_off", "disk_damaged", "disk_full",
        "disk_slow", "disk_space", "disk_stalled", "down", "drained", "duplicate", "few_voters", "founding",
        "incomplete", "link_blocked", "memory", "no_backup", "no_link", "no_tls", "no_users", "open_files", "quota",
        "restart_due", "right_ends", "settings_differ", "settings_refused", "slow", "state_unusable", "stopped",
        "unavailable", "unchecked", "unproved", "value_lost", "versions",
    ];
}
