using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// Keeps new registers out of the catalogue while voters lack their code. Otherwise a change of voters would wait for a
/// quorum of the registers, which only further changes of voters can bring. See decision 0117.
/// </summary>
/// <param name="board">The board of group 0.</param>
/// <param name="markDirectory">Records durably that the registers have begun.</param>
internal sealed class RegisterFounding(MemberBoard board, Action markDirectory)
{
    public static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(10);

    private volatile bool _isAnnounced;

    public bool MayVote { get; private set; }

    /// <summary>Any thread may call it.</summary>
    public StoreStatus AddTo(StoreStatus status) => _isAnnounced ? status : status with
    {
        AwaitsFounding = true,
        Problem = status.Condition == StoreCondition.Incomplete ? "begin when all voters have them" : status.Problem,
    };

    public void Poll()
    {
        if (MayVote || board.List is not { } list)
        {
            return;
        }
        if (!_isAnnounced && board.Catalogue.CanBegin(StoreName.Registers, list))
        {
            markDirectory();
            _isAnnounced = true;
        }
        // The reports come before the first vote. Otherwise the voters could change without the acknowledged data.
        MayVote = _isAnnounced && board.Catalogue.HasBegun(StoreName.Registers, list);
    }
}
