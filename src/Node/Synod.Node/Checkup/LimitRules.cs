using static System.FormattableString;
using static Synod.Node.Strength.StrengthRules;

namespace Synod.Node.Checkup;

/// <summary>Decides which limits are nearly reached, and knows the remedy for each.</summary>
internal static class LimitRules
{
    /// <summary>The alerts fire at nine tenths. A check that runs once a day must come earlier.</summary>
    private const double NearlyReached = 0.8;

    private const double Mebibyte = 1 << 20;

    /// <summary>Returns null for a limit with room, and for one that only a later release knows.</summary>
    public static Finding? Judge(string member, LimitUse use)
    {
        if (use.Kind == LimitKind.Backups)
        {
            return UpkeepRules.OfRoom(member, use);
        }
        if (use.Max <= 0 || use.Used < use.Max * NearlyReached)
        {
            return null;
        }
        return use.Kind switch
        {
            LimitKind.Quota => Bytes(
                "quota", "the quota of the keys",
                "Delete keys, compact their history, or raise --quota-backend-bytes. An application sets "
                + "StoreBytesMax." + DrainFirst),
            LimitKind.Disk => Bytes("disk_space", "the disk of its data directory", "Free or add space."),
            LimitKind.Inodes => Count(
                "disk_space", "the inodes of its disk",
                "Delete other files, or move to a larger file system." + DrainFirst),
            LimitKind.StoreMemory => Bytes(
                "memory", $"the memory for the store {use.Store}",
                "Delete data, or give every member more memory." + DrainFirst),
            LimitKind.Heap => Bytes("memory", "the heap of its process", "Give the process more memory." + DrainFirst),
            LimitKind.Connections => Count(
                "connections", "its limit of client connections",
                "Find the client with many connections, or raise the limit that the member's log names." + DrainFirst),
            LimitKind.OpenFiles => Count(
                "open_files", "its limit of open files",
                "Raise that limit, for example with LimitNOFILE." + DrainFirst),
            _ => null,
        };

        Finding Bytes(string check, string what, string remedy) =>
            Of(check, what, remedy, Invariant($"{use.Used / Mebibyte:f1} of {use.Max / Mebibyte:f1} MiB"));

        Finding Count(string check, string what, string remedy) =>
            Of(check, what, remedy, Invariant($"{use.Used} of {use.Max}"));

        Finding Of(string check, string what, string remedy, string figures) => new(
            check, member, Invariant($"it uses {100.0 * use.Used / use.Max:f0} % of {what} ({figures})"), remedy);
    }
}
