namespace Synod.Paxos.Registers;

/// <summary>How far a <see cref="TombstoneCollection"/> has come.</summary>
public enum CollectionPhase : byte
{
    /// <summary>Not all voters are known to hold the tombstone.</summary>
    Spreading,

    /// <summary>
    /// All voters hold the tombstone. A node may still have an older, unfinished change of the register.
    /// </summary>
    Settling,

    /// <summary>All voters can remove the register.</summary>
    Removing,
}

/// <summary>Asks a node to answer when it has no unfinished change of a register.</summary>
/// <param name="Tombstone">The ballot under which all voters have accepted the tombstone.</param>
public readonly record struct Settle(Ballot Tombstone);

/// <summary>
/// The answer to <see cref="Settle"/>: after the question arrived, there was a moment at which the node had no
/// unfinished change of the register.
/// </summary>
/// <param name="From">The node.</param>
/// <param name="Tombstone">The ballot of the question.</param>
/// <param name="Floor">The round of the node's <see cref="RegisterFloor"/>; see
/// <see cref="TombstoneCollection.Remove"/>.</param>
public readonly record struct Settled(NodeId From, Ballot Tombstone, ulong Floor = 0);

/// <summary>Asks an acceptor to remove a register; see <see cref="RegisterFloor.TryCollect"/>.</summary>
/// <param name="Tombstone">The ballot of the tombstone.</param>
/// <param name="Floor">
/// The acceptor's floor must be at least this round. If values have versions that are derived from rounds, it is the
/// version of the tombstone, so that versions continue above it.
/// </param>
public readonly record struct Collect(Ballot Tombstone, ulong Floor);

/// <summary>
/// Removes a deleted register from all acceptors (Rystsov 2018, "How to delete a record"). A deletion only replaces the
/// value by a tombstone. If only one acceptor removed the tombstone, the older value could return from another one.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>Ask all voters for a <see cref="Report"/>. If they report different ballots, write the tombstone again with a
/// <see cref="RegisterProposer"/>, and begin a new collection with that ballot.</item>
/// <item>
/// Ask all nodes to <see cref="Settle"/>. Otherwise a node could repeat a change from before the deletion, and no
/// acceptor would know any more that it was already made.
/// </item>
/// <item>Send the request of <see cref="Remove"/> to all voters, more than once if necessary.</item>
/// </list>
/// Every step can be repeated, and a collection can be abandoned at any time. Voters that are down delay it. The paper
/// also raises the counters of all proposers; here <see cref="RegisterFloor"/> refuses their old ballots.
/// </remarks>
/// <param name="configuration">The voters.</param>
/// <param name="proposers">All nodes that propose changes; at most <see cref="MemberSet.MembersMax"/>.</param>
/// <param name="tombstone">The ballot under which the tombstone was accepted.</param>
public sealed class TombstoneCollection(
    Configuration configuration, IReadOnlyList<NodeId> proposers, Ballot tombstone)
{
    private MemberSet _holders;
    private MemberSet _settled;
    private ulong _highestFloor;

    /// <summary>The ballot of the tombstone.</summary>
    public Ballot Tombstone { get; private set; } = tombstone;

    /// <summary>
    /// The voters that the collection does not wait for, by their places. It is empty unless the caller makes sure that
    /// every later quorum ignores their older values, and that they repeat no earlier change.
    /// </summary>
    public MemberSet Skipped
    {
        get;
        init
        {
            field = _holders = value;
            for (var place = 0; place < proposers.Count; place++)
            {
                var isSkipped = configuration.PlaceOf(proposers[place]) is >= 0 and var voter && value.Contains(voter);
                _settled = isSkipped ? _settled.With(place) : _settled;
            }
        }
    }

    /// <summary>What the collection waits for.</summary>
    public CollectionPhase Phase =>
        _holders != MemberSet.First(configuration.Voters.Count) ? CollectionPhase.Spreading
        : _settled != MemberSet.First(proposers.Count) ? CollectionPhase.Settling
        : CollectionPhase.Removing;

    /// <summary>Counts the report of a voter that holds the tombstone. A quorum is not enough.</summary>
    /// <returns>The phase afterwards.</returns>
    public CollectionPhase Step(in Report report)
    {
        var place = configuration.PlaceOf(report.From);
        if (place >= 0 && report.AcceptedBallot == Tombstone)
        {
            _holders = _holders.With(place);
        }
        return Phase;
    }

    /// <summary>Counts the answer of a node that was asked after all voters held the tombstone.</summary>
    /// <returns>The phase afterwards.</returns>
    public CollectionPhase Step(in Settled settled)
    {
        if (Phase == CollectionPhase.Settling && settled.Tombstone == Tombstone)
        {
            _highestFloor = Math.Max(_highestFloor, settled.Floor);
            for (var place = 0; place < proposers.Count; place++)
            {
                _settled = proposers[place] == settled.From ? _settled.With(place) : _settled;
            }
        }
        return Phase;
    }

    /// <summary>The request to remove the register. All nodes must have answered.</summary>
    /// <remarks>
    /// It raises the floor above that of every node. The floor refuses only ballots. A host that forwards changes must
    /// also refuse a change that arrives after the removal, because the record of that change is gone.
    /// </remarks>
    /// <param name="version">The version of the tombstone, or 0 if values have no versions.</param>
    public Collect Remove(ulong version)
    {
        Check.That(Phase == CollectionPhase.Removing);
        return new Collect(Tombstone, Math.Max(version, _highestFloor + 1));
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(Tombstone);
        writer.Write(_holders);
        writer.WriteNumber(_settled.Bits); // Places among the proposers, which are not those of the voters.
        writer.WriteNumber(_highestFloor);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        Tombstone = reader.ReadBallot();
        _holders = reader.ReadMemberSet();
        _settled = reader.ReadMemberSet();
        _highestFloor = reader.ReadNumber();
    }
}
