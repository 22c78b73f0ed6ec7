using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Transactions;
using Synod.Storage.Disks;
using Synod.Storage.Journals;

namespace Synod.Registers.Storage;

/// <summary>
/// Writes the journal of the registers of a node that does not run. The memory does not grow with what is added.
/// </summary>
internal sealed class RegisterFiles
{
    private static readonly Ballot First = new(1, new NodeId(1), 1);

    private readonly RegisterStorage _storage;
    private readonly RegisterContent _content = new();
    private readonly Func<Instant> _wait;

    /// <summary>Opens or creates the journal.</summary>
    /// <param name="journal">The limits of the journal, and the identity of the data directory.</param>
    /// <param name="openDisk">Opens a handle on the directory of the registers.</param>
    /// <param name="wait">Gives the disk a moment, and returns the time.</param>
    public RegisterFiles(JournalOptions journal, Func<IDisk> openDisk, Func<Instant> wait)
    {
        _wait = wait;
        _storage = new RegisterStorage(journal, new CheckpointOptions(), 0, static () => { }, static () => { });
        var disk = openDisk();
        var opening = _storage.Open(disk, openDisk());
        while (!opening.Step())
        {
            wait();
        }
        _storage.Start(opening, disk);
        _storage.Records.Configuration = Math.Max(1, _storage.Records.Membership.Adopted);
    }

    /// <summary>The highest round that the files had when they were opened.</summary>
    public ulong HighestRound => new[]
    {
        _storage.Mark, _storage.Floor, _storage.Table.HighestRound, _storage.Records.Membership.RefusedUpTo,
        _storage.Records.Horizons.OfAbsent,
    }.Max();

    /// <summary>
    /// Adds a register to a new journal. It counts as chosen, so all founders must get the same ones.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="state">Its payload, version and remaining time to live.</param>
    /// <exception cref="StateStorageException">The journal cannot be written.</exception>
    public void Add(ReadOnlySpan<byte> key, in Registers.RegisterView state) => Add(key, state, date: 0);

    /// <summary>Adds a register whose remaining time counts from a <see cref="ContentHead.Date"/>.</summary>
    internal void Add(ReadOnlySpan<byte> key, in Registers.RegisterView state, ulong date)
    {
        (_content.Payload, _content.Version) = (state.Payload, state.Version);
        _content.ClearTimeToLive();
        if (state.TimeToLive is { } remaining)
        {
            _content.SetTimeToLive(remaining, stamp: 1);
            _content.TrySetDate(date);
        }
        _storage.Records.Add(KeyHash.Of(key), new RegisterView(key, First, First, _content.Write().Span));
        if (state.TimeToLive is not null)
        {
            // Without a date, the time to live begins with the node's first start.
            _storage.Records.AddExpiresSince(Expiry.ExpiryClock.FirstStart + 1);
        }
        if (!_storage.Records.HasRoom)
        {
            Persist();
        }
    }

    /// <summary>
    /// Raises the version of every register, for a member that is recovered alone. It may have a value that was never
    /// chosen, and the lost members can have shown the same version for another value.
    /// </summary>
    /// <param name="count">How far beyond <see cref="HighestRound"/> the lost members can have come.</param>
    /// <param name="function">Finds the versions in payloads; null if they have none.</param>
    /// <returns>The round for <see cref="Finish"/>. No new version is above it.</returns>
    /// <exception cref="StateStorageException">The journal cannot be written.</exception>
    public ulong MoveVersions(ulong count, IChangeFunction? function)
    {
        // A restore raises the round and keeps the versions. So adding count alone can stay below a lost write.
        var floor = HighestRound + count;
        var (key, highest) = (ReadOnlyMemory<byte>.Empty, floor);
        for (var isFirst = true; _storage.Table.TryNext(key.Span, isFirst, out key, out var state); isFirst = false)
        {
            if (state.AcceptedValue is null)
            {
                continue;
            }
            Check.That(_content.TryRead(state.AcceptedValue));
            (_content.Version, _content.Payload) = Move(_content.Version, _content.Payload, floor);
            if (_content.Transactions.Intent is { Write: { } write } intent
                && TransactionCodec.TryRead(write, out var staged, out var version))
            {
                (version, var payload) = Move(version, staged.Payload, floor + 1);
                _content.Transactions = new(
                    intent with { Write = TransactionCodec.Encode(staged with { Payload = payload }, version) },
                    _content.Transactions.Records.ToArray());
            }
            if (state.AcceptedBallot.Round <= _storage.Records.Horizons.Common)
            {
                // This member has missed the rewriting of the register, and its value is now the only one.
                highest = Math.Max(highest, floor + 1);
                var ballot = First with { Round = floor + 1 };
                state = state with { Promised = ballot, AcceptedBallot = ballot };
            }
            _storage.Records.Add(key.Span, KeyHash.Of(key.Span), state with { AcceptedValue = _content.Write() });
            if (!_storage.Records.HasRoom)
            {
                Persist();
            }
        }
        return highest;

        (ulong, ReadOnlyMemory<byte>?) Move(ulong version, ReadOnlyMemory<byte>? payload, ulong least)
        {
            // No client has written this. A staged list of keys has no version, and is not for the function.
            if (version == 0)
            {
                return (version, payload);
            }
            var moved = Math.Max(version + count, least);
            highest = Math.Max(highest, moved);
            return (moved,
                payload is { } bytes && function is not null ? function.MoveVersions(bytes, version, moved) : payload);
        }
    }

    /// <summary>Makes all registers durable.</summary>
    /// <param name="round">The node uses and promises only higher rounds.</param>
    /// <exception cref="StateStorageException">The journal cannot be written.</exception>
    public void Finish(ulong round)
    {
        _storage.Records.AddMark(Math.Max(round, First.Round));
        Persist();
    }

    private void Persist()
    {
        do
        {
            _storage.Records.Flush();
            var now = _wait();
            _storage.JournalTurn(now);
            while (_storage.TryTakeEvent(now, out var e))
            {
                if (e.Kind is JournalEventKind.Fault or JournalEventKind.NoSpace)
                {
                    throw new StateStorageException(e.Text!, isTemporary: e.Kind == JournalEventKind.NoSpace);
                }
            }
        }
        while (_storage.Records.PersistedUpTo < _storage.Records.LastRecord);
    }
}
