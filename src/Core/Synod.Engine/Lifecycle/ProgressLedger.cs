using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Engine.Lifecycle;

/// <summary>
/// Remembers how far the journals of the other members have come, and decides whether a journal of this node went back
/// in time. It is not thread-safe. See docs/decisions/0041.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="run">A random number for this start of the node.</param>
/// <param name="members">Returns the member list of group 0, or null before there is one.</param>
internal sealed class ProgressLedger(NodeId self, ulong run, Func<MemberList?> members)
{
    /// <summary>The most bytes that <see cref="TakeUnsaved"/> returns: 56 for each member and each own run.</summary>
    public const int SavedBytesMax = 8192;

    /// <summary>So many earlier runs fit into the saved bytes beside the most members.</summary>
    private const int EarlierRunsMax = 40;

    private sealed class Store(StoreName name, DataIdentity directory)
    {
        public readonly StoreName Name = name;
        public readonly DataIdentity Directory = directory;

        /// <summary>The entry of this node exists only after its journal was found to be behind.</summary>
        public readonly SortedList<NodeId, JournalProgress> Seen = [];

        /// <summary>The earlier runs of this node, oldest first. Some can be missing, or have come further.</summary>
        public JournalProgress[] Earlier = [];
        public ulong? From;
        public ulong UpTo;
        public ulong SavedUpTo;
        public bool IsUnsaved;
    }

    private readonly SortedList<uint, Store> _stores = [];

    /// <summary>What each peer remembers of this node. It is kept for stores that open later.</summary>
    private readonly SortedList<NodeId, JournalProgress[]> _claims = [];

    /// <summary>The first store that <see cref="Judge"/> has found to be behind, or null.</summary>
    public StoreName? WentBack { get; private set; }

    /// <summary>Why a node with a store that <see cref="WentBack"/> must not start; otherwise null.</summary>
    public DirectoryRefusedException? Refusal => WentBack is not { } store ? null : new DirectoryRefusedException(
        $"The {Describe(store)}.")
    {
        IsDamage = true,
        IsOldCopy = store == StoreName.Keys,
    };

    /// <summary>Whether a save is due. The own progress alone waits for the next one.</summary>
    public bool HasUnsaved => _stores.Values.Any(static store => store.IsUnsaved);

    /// <summary>What has happened to a store that <see cref="WentBack"/>, as a phrase that follows "the".</summary>
    public static string Describe(StoreName store) =>
        $"data directory went back in time: another member has seen records of the store {store} that it lacks. It "
        + "is an old copy or disk snapshot, or the disk has lost synced writes";

    /// <summary>Adds a store, before its journal is opened.</summary>
    /// <param name="store">The store.</param>
    /// <param name="directory">The identity of its directory.</param>
    /// <param name="saved">The last bytes of <see cref="TakeUnsaved"/>. Damaged bytes count as none.</param>
    public void Open(StoreName store, DataIdentity directory, ReadOnlySpan<byte> saved)
    {
        if (_stores.GetValueOrDefault(store.Number)?.Directory == directory)
        {
            return; // A group opens again within the same run.
        }
        var opened = _stores[store.Number] = new Store(store, directory);
        if (JournalProgress.Read(saved) is not { } seen)
        {
            return;
        }
        foreach (var entry in seen)
        {
            opened.Seen[entry.Member] = entry;
        }
        opened.Earlier = JournalProgress.Read(saved[JournalProgress.LengthOf(seen.Length)..]) ?? [];
    }

    /// <summary>The journal of a store is durable up to this record. The first call marks its start.</summary>
    public void Synced(StoreName store, ulong upTo)
    {
        var own = _stores[store.Number];
        if (own.From is null)
        {
            Begin(own, upTo);
        }
        own.UpTo = Math.Max(own.UpTo, upTo);
    }

    /// <summary>The report for a peer: how far this node has come, and how far it has seen that peer.</summary>
    public byte[] ReportFor(NodeId peer) => ReportFor(peer, showsPositions: true);

    /// <summary>A report without positions does not replace what the peer remembers of this node.</summary>
    internal byte[] ReportFor(NodeId peer, bool showsPositions)
    {
        List<JournalProgress> entries = [];
        foreach (var store in _stores.Values)
        {
            if (members() is { } list && store.From is not null)
            {
                var own = OwnOf(store, list.Origin);
                entries.Add(showsPositions ? own : own with { From = 0, UpTo = 0 });
            }
        }
        foreach (var store in _stores.Values)
        {
            if (store.Seen.TryGetValue(peer, out var seen))
            {
                entries.Add(seen);
            }
        }
        return JournalProgress.Write(entries);
    }

    /// <summary>A report of these journals alone. A whole one after each sync would fill a narrow line.</summary>
    public byte[] NewsOf(IReadOnlySet<StoreName> advanced)
    {
        List<JournalProgress> entries = [];
        foreach (var store in _stores.Values)
        {
            if (advanced.Contains(store.Name) && members() is { } list)
            {
                entries.Add(OwnOf(store, list.Origin));
            }
        }
        return JournalProgress.Write(entries);
    }

    /// <summary>
    /// Whether a peer gets each advance at once. Among learners that would cost the square of their number.
    /// </summary>
    internal bool NeedsNews(NodeId peer) => members() is not { } list
        || list.Find(self)?.Role != MemberRole.Learner || list.Find(peer)?.Role != MemberRole.Learner;

    /// <summary>Answers the report of a node that starts, and is not connected. Returns null for other bytes.</summary>
    public byte[]? Answer(ReadOnlySpan<byte> inquiry) =>
        JournalProgress.Read(inquiry) is [var first, ..] ? ReportFor(first.Member) : null;

    /// <summary>Takes the report of a peer. Call <see cref="Judge"/> afterwards.</summary>
    /// <param name="from">The peer.</param>
    /// <param name="directory">The identity that it has shown. Only the progress of a member is remembered.</param>
    /// <param name="report">The report.</param>
    /// <returns>False if the bytes are no report.</returns>
    public bool Take(NodeId from, DataIdentity directory, ReadOnlySpan<byte> report)
    {
        if (JournalProgress.Read(report) is not { } entries)
        {
            return false;
        }
        if (Array.FindAll(entries, entry => entry.Member == self) is [_, ..] claims)
        {
            _claims[from] = claims;
        }
        var list = members();
        foreach (var entry in entries)
        {
            if (entry.Member == from && entry.Origin == list?.Origin && list.Names(from, directory)
                && _stores.TryGetValue(entry.Store, out var store)
                && (!store.Seen.TryGetValue(from, out var seen) || entry.Replaces(seen)))
            {
                (store.Seen[from], store.IsUnsaved) = (entry, true);
            }
        }
        return true;
    }

    /// <summary>Compares the journals with all that is known of them. Group 0 must have recovered.</summary>
    public void Judge()
    {
        foreach (var store in _stores.Values)
        {
            if (store.From is not null && ClaimAheadOf(store) is { } claim)
            {
                // The verdict is saved. Otherwise the next start could miss the peer, or have overtaken its number.
                var verdict = claim with { UpTo = ulong.MaxValue };
                store.IsUnsaved |= store.Seen.GetValueOrDefault(self) != verdict;
                store.Seen[self] = verdict;
                WentBack ??= store.Name;
            }
        }
    }

    /// <summary>Returns the bytes to keep in the directory of a store; null if they have not changed.</summary>
    public byte[]? TakeUnsaved(StoreName store)
    {
        var changed = _stores[store.Number];
        if (!changed.IsUnsaved && changed.SavedUpTo == changed.UpTo)
        {
            return null;
        }
        changed.IsUnsaved = false;
        changed.SavedUpTo = changed.UpTo;
        var list = members();
        var seen = JournalProgress.Write(
            [.. changed.Seen.Values.Where(entry => entry.Member == self || list?.Find(entry.Member) is not null)]);
        JournalProgress[] present = list is not null && changed.From is not null ? [OwnOf(changed, list.Origin)] : [];
        return [.. seen, .. JournalProgress.Write([.. changed.Earlier, .. present])];
    }

    /// <summary>The saved runs can be newer than a copied journal. They must not overlap the run that begins.</summary>
    private static void Begin(Store store, ulong start)
    {
        store.From = start;
        store.SavedUpTo = start;
        store.Earlier =
        [
            .. store.Earlier.Select(earlier => earlier with { UpTo = Math.Min(earlier.UpTo, start) })
                .Where(static earlier => earlier.UpTo > earlier.From).TakeLast(EarlierRunsMax),
        ];
    }

    /// <summary>A claim of a peer, or the saved verdict, that names records which the store lacks.</summary>
    private JournalProgress? ClaimAheadOf(Store store)
    {
        var origin = members()?.Origin;
        foreach (var claims in _claims.Values)
        {
            foreach (ref readonly var claim in claims.AsSpan())
            {
                if (IsAhead(claim))
                {
                    return claim;
                }
            }
        }
        return store.Seen.TryGetValue(self, out var verdict) && IsAhead(verdict) ? verdict : null;

        // A directory without a list can be a copy from before the founding. Its identity is evidence enough.
        bool IsAhead(in JournalProgress claim) => OwnOf(store, origin ?? claim.Origin).IsBehind(claim)
            || (claim.Run != run && claim.Origin == origin && claim.Directory == store.Directory
                && HasOverwritten(store, claim));
    }

    /// <summary>After a further restart, only the earlier runs show that the records of a claim were lost.</summary>
    private static bool HasOverwritten(Store store, in JournalProgress claim)
    {
        foreach (ref readonly var earlier in store.Earlier.AsSpan())
        {
            if (earlier.Overlaps(claim))
            {
                return true;
            }
        }
        return false;
    }

    private JournalProgress OwnOf(Store store, ulong origin) =>
        new(origin, self, store.Name.Number, store.Directory, run, store.From!.Value, store.UpTo);
}
