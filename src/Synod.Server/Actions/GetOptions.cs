namespace Synod.Server.Actions;

/// <summary>Options of <c>synod get</c>.</summary>
/// <param name="Key">The key, or the prefix of the keys.</param>
internal sealed record GetOptions(string Key)
{
    /// <summary>Whether to print all keys that begin with <see cref="Key"/>.</summary>
    public bool Prefix { get; init; }

    /// <summary>The revision to read at; 0 for the latest.</summary>
    public long Revision { get; init; }

    /// <summary>The maximum number of keys to print; 0 for all.</summary>
    public long Limit { get; init; }

    /// <summary>Whether to omit the values.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Whether to print only the bytes of the value.</summary>
    public bool Raw { get; init; }

    /// <summary>Whether the node may answer from its own state, which can be stale.</summary>
    public bool Serializable { get; init; }

    /// <summary>Whether to print one line of JSON.</summary>
    public bool Json { get; init; }
}
