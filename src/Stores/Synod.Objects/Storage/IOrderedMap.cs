namespace Synod.Objects.Storage;

/// <summary>An entry of a map.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
internal readonly record struct MapEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

/// <summary>Reads a map whose keys are ordered by their bytes. The returned memory never changes.</summary>
internal interface IMapReader : IDisposable
{
    /// <summary>Finds the value of a key.</summary>
    bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>Finds the first entry whose key is not below <paramref name="from"/>.</summary>
    bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry);

    /// <summary>Finds the first key that is not below <paramref name="from"/>, without reading its value.</summary>
    bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key);

    /// <summary>Finds the last entry whose key is not above <paramref name="upTo"/>.</summary>
    bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry);

    /// <summary>Lists the entries whose keys begin with a prefix. The map must not change meanwhile.</summary>
    IEnumerable<MapEntry> Scan(byte[] prefix)
    {
        for (var next = prefix; TryFindFirst(next, out var entry) && entry.Key.Span.StartsWith(prefix);
            next = [.. entry.Key.Span, 0])
        {
            yield return entry;
        }
    }
}

/// <summary>
/// The storage of an object database. One thread writes. After a crash it has all changes up to some call of
/// <see cref="Write"/>, and none after it.
/// </summary>
internal interface IOrderedMap : IMapReader
{
    /// <summary>
    /// Whether the entries survive a crash of the process. What was found when the map was opened is durable.
    /// </summary>
    bool IsPersistent { get; }

    /// <summary>Makes several changes in one atomic step.</summary>
    void Write(MapChanges changes);

    /// <summary>Returns the present content, which later changes do not affect.</summary>
    IMapReader Freeze();

    /// <summary>
    /// Returns a reader for another thread, which sees every completed write. It works until it is disposed, also after
    /// the map is disposed.
    /// </summary>
    IMapReader Share();

    /// <summary>Makes all changes so far durable.</summary>
    void Flush();

    /// <summary>
    /// Creates an empty map beside this one, for the state of a snapshot. If it is disposed before
    /// <see cref="Replace"/>, it leaves nothing behind.
    /// </summary>
    IOrderedMap CreateEmpty();

    /// <summary>
    /// Makes this map the one that the next start opens, in one atomic step. The map that has created it is deleted when
    /// it is disposed.
    /// </summary>
    void Replace();
}

/// <summary>Changes that are made together. A later change of a key replaces an earlier one.</summary>
internal sealed class MapChanges
{
    private readonly List<MapChange> _changes = [];

    /// <summary>The changes, in their order.</summary>
    public IReadOnlyList<MapChange> All => _changes;

    /// <summary>Sets the value of a key. Neither may change afterwards.</summary>
    public void Put(byte[] key, ReadOnlyMemory<byte> value) => _changes.Add(new MapChange(key, value, IsPrefix: false));

    /// <summary>Removes a key.</summary>
    public void Delete(byte[] key) => _changes.Add(new MapChange(key, null, IsPrefix: false));

    /// <summary>Removes all keys that begin with a prefix.</summary>
    public void DeletePrefix(byte[] prefix) => _changes.Add(new MapChange(prefix, null, IsPrefix: true));

    /// <summary>Removes all changes from this object, so that it can be used again.</summary>
    public void Clear() => _changes.Clear();
}

/// <summary>One change of a map.</summary>
/// <param name="Key">The key, or the prefix of several.</param>
/// <param name="Value">The new value; null removes the key.</param>
/// <param name="IsPrefix">Whether all keys with this prefix are removed.</param>
internal readonly record struct MapChange(byte[] Key, ReadOnlyMemory<byte>? Value, bool IsPrefix);
