namespace Synod.Paxos.Multi;

internal sealed partial class LogLearner
{
    public void Write(StateWriter writer)
    {
        writer.Write(ChosenUpTo);
        writer.Write(KnownChosen);
        writer.Write(_highestMarked);
        writer.Write(PersistedChosenUpTo);
        writer.Write(ForgetUpTo);
        writer.Write(_unrecordedJump);
        writer.WriteSince(StalledSince, context.Now, CatchUpRequests.StallPatience);
    }

    public void Read(ref StateReader reader)
    {
        ChosenUpTo = reader.ReadSlot();
        KnownChosen = reader.ReadSlot();
        _highestMarked = reader.ReadSlot();
        PersistedChosenUpTo = reader.ReadSlot();
        ForgetUpTo = reader.ReadSlot();
        _unrecordedJump = reader.ReadSlot();
        StalledSince = reader.ReadSince(context.Now);
    }
}
