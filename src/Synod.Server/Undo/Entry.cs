namespace Synod.Server.Undo;

/// <summary>What an undo does with a name, or why it does nothing. The order is that of the report.</summary>
internal enum Verdict : byte
{
    Create,
    Replace,
    Delete,
    Equal,
    Changed,
    Newer,
    Lock,
    Leased,
    Ephemeral,
    Expired,
    Expiring,
    Lost,
    Unreadable,
    Conflict,
    Refused,
}

/// <summary>A key, object, node or row, as the source has it or as the cluster has it now.</summary>
/// <param name="Name">Unique in its part.</param>
/// <param name="Digest">Two entries have the same content if their digests are equal.</param>
/// <param name="Data">Of a saved entry, what its write needs. Of a present one, the condition of that write.</param>
internal sealed record Entry(byte[] Name, byte[] Digest, byte[] Data)
{
    /// <summary>Why an undo must not touch this name, or null.</summary>
    public Verdict? Skip { get; init; }

    /// <summary>Whether it only cancels the earlier entries of its name.</summary>
    public bool IsRemoval { get; init; }

    /// <summary>The size of its write.</summary>
    public long Bytes { get; init; } = Name.Length + Data.Length;

    public static Entry Skipped(byte[] name, Verdict reason) => new(name, [], []) { Skip = reason };

    public static Entry Removal(byte[] name) => new(name, [], []) { IsRemoval = true };
}

/// <summary>Both entries of one name. One of them can be null.</summary>
internal readonly record struct Step(Entry? Saved, Entry? Present)
{
    public byte[] Name => (Saved ?? Present)!.Name;

    public long Bytes => (Saved ?? Present)!.Bytes;
}

/// <summary>The end of the write of a step.</summary>
/// <param name="Failure">Null if it was made.</param>
/// <param name="Message">The reason of a refusal.</param>
internal readonly record struct Outcome(Verdict? Failure, string? Message = null)
{
    public static Outcome Done => default;

    /// <summary>The condition was false.</summary>
    public static Outcome Conflict => new(Verdict.Conflict);

    public static Outcome Refused(string message) => new(Verdict.Refused, message);
}
