namespace Synod.Paxos;

/// <summary>One member of a <see cref="Configuration"/>.</summary>
/// <param name="Node">The member's number.</param>
/// <param name="Incarnation">The incarnation of its storage, from 1. It changes when the member loses its disk.</param>
/// <param name="IsVoter">False for a learner, which receives all decrees and counts in no quorum.</param>
public readonly record struct ConfigurationMember(NodeId Node, uint Incarnation, bool IsVoter);

/// <summary>
/// The membership of a cluster: a number, the voters with their quorum system, and the learners. The first
/// configuration is the decree of slot 0. Every message between members carries the sender's configuration number.
/// </summary>
public sealed class Configuration
{
    /// <summary>The incarnation that every member of the first configuration has.</summary>
    public const uint FirstIncarnation = 1;

    /// <summary>The most members. At most <see cref="MemberSet.MembersMax"/> of them vote.</summary>
    public const int MembersMax = 100;

    private readonly NodeId[] _voters;
    private readonly NodeId[] _members;
    private readonly uint[] _incarnations;

    /// <summary>Makes a configuration of voters in their first incarnation.</summary>
    /// <param name="number">Its number; the first is 1.</param>
    /// <param name="voters">The members that vote; distinct.</param>
    /// <param name="quorums">The quorum system, for exactly as many voters.</param>
    /// <exception cref="ArgumentException">The voters are not distinct or do not fit the quorum system.</exception>
    public Configuration(ulong number, IReadOnlyList<NodeId> voters, QuorumSystem quorums)
        : this(number, voters.Select(static v => new ConfigurationMember(v, FirstIncarnation, true)), quorums, default)
    {
    }

    /// <summary>Makes a configuration.</summary>
    /// <param name="number">Its number; the first is 1.</param>
    /// <param name="members">Voters and learners; distinct, at most <see cref="MembersMax"/>.</param>
    /// <param name="quorums">The quorum system, for exactly as many voters.</param>
    /// <param name="attachment">See <see cref="Attachment"/>.</param>
    /// <exception cref="ArgumentException">The members are not distinct or do not fit the quorum system.</exception>
    public Configuration(ulong number, IEnumerable<ConfigurationMember> members, QuorumSystem quorums, Value attachment)
    {
        var ordered = members.OrderBy(static m => !m.IsVoter).ThenBy(static m => m.Node).ToArray();
        _voters = [.. ordered.Where(static m => m.IsVoter).Select(static m => m.Node)];
        _members = [.. ordered.Select(static m => m.Node)];
        _incarnations = [.. ordered.Select(static m => m.Incarnation)];
        (Number, Quorums, Attachment) = (number, quorums, attachment);
        if (quorums.Voters != _voters.Length)
        {
            throw new ArgumentException(
                $"The quorum system is for {quorums.Voters} voters, the configuration has {_voters.Length}.");
        }
        if (_members.Length > MembersMax || _members.Contains(NodeId.None) || _incarnations.Contains(0u)
            || _members.Distinct().Count() < _members.Length)
        {
            throw new ArgumentException(
                $"Members must be distinct and numbered from 1. There can be {MembersMax} of them.");
        }
    }

    /// <summary>The number of the configuration. It grows with each change of membership.</summary>
    public ulong Number { get; }

    /// <summary>The members that vote, in ascending order.</summary>
    public IReadOnlyList<NodeId> Voters => _voters;

    /// <summary>All members: first the <see cref="Voters"/>, then the learners in ascending order.</summary>
    public IReadOnlyList<NodeId> Members => _members;

    /// <summary>The quorum system, over places in <see cref="Voters"/>.</summary>
    public QuorumSystem Quorums { get; }

    /// <summary>Bytes of the host that are chosen with the configuration, such as the members' addresses.</summary>
    public Value Attachment { get; }

    /// <summary>The configuration as the value of a decree. Equal configurations give equal values.</summary>
    public Value ToValue()
    {
        var writer = new StateWriter();
        writer.WriteNumber(Number);
        Write(writer, _voters);
        Quorums.Write(writer);
        if (_members.Length > _voters.Length || Attachment.Length > 0)
        {
            Write(writer, _members.AsSpan(_voters.Length));
            writer.Write(Attachment);
        }
        return new Value(writer.Written.ToArray());
    }

    /// <summary>Reads what <see cref="ToValue"/> wrote.</summary>
    /// <exception cref="InvariantViolatedException">The value is no configuration.</exception>
    public static Configuration FromValue(Value value)
    {
        var configuration = FromValueOrNull(value);
        Check.That(configuration is not null);
        return configuration!;
    }

    /// <summary>Reads a value that may come from a faulty peer; null if it is no configuration.</summary>
    public static Configuration? FromValueOrNull(Value value)
    {
        try
        {
            var reader = new StateReader(value.Bytes);
            var number = reader.ReadNumber();
            var members = Read(ref reader, areVoters: true);
            var quorums = QuorumSystem.Read(ref reader, members.Count);
            var attachment = default(Value);
            if (!reader.IsAtEnd)
            {
                members.AddRange(Read(ref reader, areVoters: false));
                attachment = new Value(reader.ReadBytes().ToArray());
            }
            return reader.IsAtEnd ? new Configuration(number, members, quorums, attachment) : null;
        }
        catch (Exception e) when (e is InvariantViolatedException or ArgumentException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>A configuration of nodes 1 to <paramref name="count"/> with majorities.</summary>
    public static Configuration OfMajority(int count) =>
        new(1, [.. Enumerable.Range(1, count).Select(i => new NodeId((uint)i))], QuorumSystem.Majority(count));

    /// <summary>The place of a node in <see cref="Voters"/>, or -1 if it is not a voter.</summary>
    public int PlaceOf(NodeId node) => _voters.AsSpan().IndexOf(node);

    /// <summary>
    /// The current incarnation of a member; 0 if the node is not a member. Messages of another incarnation are dropped,
    /// because their sender may have lost its promises.
    /// </summary>
    public uint IncarnationOf(NodeId node) => MemberPlaceOf(node) is var place and >= 0 ? _incarnations[place] : 0;

    /// <summary>Whether <paramref name="node"/> votes.</summary>
    public bool IsVoter(NodeId node) => PlaceOf(node) >= 0;

    /// <summary>Whether <paramref name="node"/> is a voter or a learner.</summary>
    public bool IsMember(NodeId node) => MemberPlaceOf(node) >= 0;

    /// <summary>The place of a node in <see cref="Members"/>, or -1. A voter has the same place in both lists.</summary>
    internal int MemberPlaceOf(NodeId node) => _members.AsSpan().IndexOf(node);

    private static List<ConfigurationMember> Read(ref StateReader reader, bool areVoters)
    {
        var members = new List<ConfigurationMember>();
        for (var left = reader.ReadUInt32(); left > 0; left--)
        {
            members.Add(new ConfigurationMember(reader.ReadNodeId(), reader.ReadUInt32(), areVoters));
        }
        return members;
    }

    private void Write(StateWriter writer, ReadOnlySpan<NodeId> members)
    {
        writer.WriteNumber((ulong)members.Length);
        foreach (var member in members)
        {
            writer.Write(member);
            writer.WriteNumber(IncarnationOf(member));
        }
    }
}
