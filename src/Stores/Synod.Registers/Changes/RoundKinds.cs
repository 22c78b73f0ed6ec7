using Synod.Registers.Core;

namespace Synod.Registers.Changes;

/// <summary>
/// Chooses the kind of a round for each of its steps. A repair begins again as an ordinary round when another request
/// waits for the same register. That is safe, because both kinds have the same phases and quorums.
/// </summary>
internal sealed class RoundKinds(RegisterContext context, ChangeApplication application)
{
    private readonly RoundKind _ordinary = new(context, application);

    public RepairRound Repair { get; } = new(context, application);

    public RoundKind Of(KeyProposer key) => key.IsRepair ? Repair : _ordinary;
}
