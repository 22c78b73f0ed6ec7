namespace Synod.Explorer.Registers;

public sealed partial class RegisterWorld
{
    /// <summary>
    /// The first proposer makes a change and gets no answer. The last one finds the change and deletes the register.
    /// One acceptor has not received the deletion yet.
    /// </summary>
    private void DeleteAtFirst()
    {
        var last = _proposers.Length - 1;
        Execute(new WorldAction(BeginChange, 0, 0));
        Exchange(0, RegisterCodes.Prepare, RegisterCodes.Promise, RegisterCodes.Accept);
        Execute(new WorldAction(BeginChange, last, 0));
        Exchange(last, RegisterCodes.Prepare, RegisterCodes.Promise, RegisterCodes.Accept, RegisterCodes.Accepted);
        if (_options.DropsDeadMessages)
        {
            DropDeadMessages();
        }
    }

    /// <summary>
    /// Delivers the messages of some kinds that a proposer sends or receives. The last acceptor gets no second Accept.
    /// </summary>
    private void Exchange(int proposer, params ReadOnlySpan<int> kinds)
    {
        static int KindOf(ulong code) =>
            RegisterCodes.Kind(code) == RegisterCodes.PatchedAccept ? RegisterCodes.Accept : RegisterCodes.Kind(code);

        foreach (var kind in kinds)
        {
            ulong[] sent = [.. Enumerable.Range(0, _pool.Count).Select(i => _pool[i])];
            foreach (var code in sent.Where(
                code => KindOf(code) == kind && _codes.ProposerOf(_codes.BallotOf(code)) == proposer))
            {
                if (RegisterCodes.From(code) > 0)
                {
                    StepProposer(proposer, code);
                    continue;
                }
                var reached = _acceptors.Length - (kind == RegisterCodes.Accept && proposer > 0 ? 1 : 0);
                for (var place = 0; place < reached; place++)
                {
                    StepAcceptor(place, code);
                }
            }
        }
    }
}
