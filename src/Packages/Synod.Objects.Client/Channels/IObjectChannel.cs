namespace Synod.Objects.Client.Channels;

/// <summary>A database of numbered records, wherever it is.</summary>
internal interface IObjectChannel : IAsyncDisposable
{
    /// <summary>
    /// Returns a number for <see cref="LoadAsync"/>: reads with it see everything that this channel has committed, and
    /// nothing that is committed later.
    /// </summary>
    /// <param name="isNewest">Whether they must also see everything that others have committed before.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<ulong> GetSnapshotAsync(bool isNewest, CancellationToken cancellationToken);

    /// <summary>Returns the newest record of an object before a transaction; null if there is none.</summary>
    Task<StoredObject?> LoadAsync(ulong oid, ulong before, CancellationToken cancellationToken);

    /// <summary>Returns numbers for new objects. No other object ever gets them.</summary>
    Task<IReadOnlyList<ulong>> ReserveOidsAsync(int count, CancellationToken cancellationToken);

    /// <summary>Stores records, all or none.</summary>
    /// <exception cref="ConflictException">One of the objects has a newer record than the caller has seen.</exception>
    /// <exception cref="OutcomeUnknownException">It is not known whether they were stored.</exception>
    Task CommitAsync(Changes changes, CancellationToken cancellationToken);

    /// <summary>Removes what was replaced before a time, and objects that the root did not reach since.</summary>
    Task PackAsync(DateTimeOffset upTo, CancellationToken cancellationToken);
}

/// <summary>A record of an object.</summary>
/// <param name="Tid">The transaction that has written it.</param>
/// <param name="Data">The record.</param>
internal sealed record StoredObject(ulong Tid, ReadOnlyMemory<byte> Data);

/// <summary>What a transaction does.</summary>
/// <param name="Writes">The objects that it writes; at least one.</param>
/// <param name="Reads">Other objects that must not have changed.</param>
internal sealed record Changes(IReadOnlyList<ObjectWrite> Writes, IReadOnlyList<ObjectRead> Reads);

/// <summary>An object that a transaction writes.</summary>
/// <param name="Oid">The object.</param>
/// <param name="Seen">The transaction whose record the caller has seen; 0 for a new object.</param>
/// <param name="Data">The new record.</param>
internal readonly record struct ObjectWrite(ulong Oid, ulong Seen, ReadOnlyMemory<byte> Data);

/// <summary>An object that must not have changed.</summary>
/// <param name="Oid">The object.</param>
/// <param name="Seen">The transaction whose record the caller has seen.</param>
internal readonly record struct ObjectRead(ulong Oid, ulong Seen);
