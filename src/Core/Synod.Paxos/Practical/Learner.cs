using Synod.Paxos.Essential;

namespace Synod.Paxos.Practical;

/// <summary>
/// The learner of <see cref="Essential"/>, extended in two ways. It knows which acceptors hold the chosen value. And it
/// returns the chosen value again for every later vote, so that the host can send it to the voter.
/// </summary>
/// <param name="configuration">The voters and their quorum system.</param>
public sealed class Learner(Configuration configuration)
{
    private readonly Essential.Learner _paper = new(configuration);
    private readonly Ballot[] _latest = new Ballot[configuration.Voters.Count];

    /// <summary>The chosen value; null until it is known.</summary>
    public Value? Chosen => _paper.Chosen;

    /// <summary>The ballot under which a quorum accepted it.</summary>
    public Ballot ChosenBallot => _paper.ChosenBallot;

    /// <summary>
    /// The acceptors that are known to hold the chosen value, accepted under the chosen ballot or a higher one. An
    /// acceptance of the same value under a lower ballot does not count, because another ballot could have overwritten
    /// it.
    /// </summary>
    public MemberSet Acceptors { get; private set; }

    /// <summary>
    /// Counts one acceptance (Lamport 2001, §2.3). Returns the chosen value when this completes a quorum and at every
    /// later step; null before.
    /// </summary>
    public Value? Step(in Accepted accepted)
    {
        var place = configuration.PlaceOf(accepted.From);
        var wasChosen = Chosen.HasValue;
        if (place >= 0 && accepted.Ballot > _latest[place])
        {
            _latest[place] = accepted.Ballot;
        }
        _paper.Step(accepted);
        if (Chosen is null)
        {
            return null;
        }
        if (!wasChosen)
        {
            for (var i = 0; i < _latest.Length; i++)
            {
                Acceptors = _latest[i] == ChosenBallot ? Acceptors.With(i) : Acceptors;
            }
        }
        else if (place >= 0 && accepted.Ballot >= ChosenBallot)
        {
            // By P2b it is the same value, as the inner learner has checked.
            Acceptors = Acceptors.With(place);
        }
        return Chosen;
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        _paper.Write(writer);
        writer.Write(Acceptors);
        foreach (var ballot in _latest)
        {
            writer.Write(ballot);
        }
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _paper.Read(ref reader);
        Acceptors = reader.ReadMemberSet();
        for (var i = 0; i < _latest.Length; i++)
        {
            _latest[i] = reader.ReadBallot();
        }
    }
}
