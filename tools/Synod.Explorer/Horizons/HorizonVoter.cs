using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Horizons;

/// <summary>What one voter of a <see cref="HorizonWorld"/> has on its disk.</summary>
/// <param name="Held">The register; the default if the voter lacks it.</param>
/// <param name="Floor">Its promise for all registers.</param>
/// <param name="Horizon">Its own horizon, or 0.</param>
internal readonly record struct HorizonVoter(RegisterState Held, RegisterFloor Floor, ulong Horizon)
{
    public RegisterState State => Held with { Promised = Ballot.Max(Held.Promised, Floor.Absent.Promised) };

    public Ballot Accepted => Held.AcceptedBallot;

    public static HorizonVoter Read(ref StateReader reader) =>
        new(RegisterState.Read(ref reader), default, reader.ReadNumber());

    public void Write(StateWriter writer)
    {
        State.Write(writer); // With one register, the floor is only a promise.
        writer.WriteNumber(Horizon);
    }
}
