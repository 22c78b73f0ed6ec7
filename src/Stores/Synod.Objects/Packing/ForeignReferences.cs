using Synod.Objects.Storage;

namespace Synod.Objects.Packing;

/// <summary>
/// Finds out whether a database can refer to objects of other databases. A record that cannot be read counts as a
/// reference. The target is not known, because each client chooses the names of its databases.
/// </summary>
/// <param name="open">Returns the pickles of a record; null if records are pickles.</param>
internal sealed class ForeignReferences(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? open = null)
{
    private readonly PickleReferences _references = new();

    /// <summary>Examines the transactions that have voted. They can be committed in another database already.</summary>
    public bool AreInVotes(ObjectDatabase database)
    {
        ArgumentNullException.ThrowIfNull(database);
        return database.VotedWrites.Any(write => AreIn(write.Data?.Invoke()));
    }

    /// <summary>Examines all revisions of a frozen state, because an undo can bring an old one back.</summary>
    public bool AreInRevisions(IMapReader map)
    {
        ArgumentNullException.ThrowIfNull(map);
        var tables = new ObjectTables(map);
        return map.Scan(Keys.FirstRevision).Any(entry =>
            tables.TryGet(Keys.OidOf(entry.Key.Span), Keys.TidOf(entry.Key.Span), out var revision)
            && AreIn(revision.Data));
    }

    private bool AreIn(ReadOnlyMemory<byte>? data) =>
        data is { } record && (!_references.TryScan((open?.Invoke(record) ?? record).Span) || _references.HasForeign);
}
