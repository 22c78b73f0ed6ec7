using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Requests;
using Synod.Paxos;

namespace Synod.KeyValue.Alarms;

/// <summary>
/// Lets the leader clear the alarm NoSpace of a member that is dead, stalled or removed. That member cannot clear it,
/// so the others would refuse writes although they have room. A member that returns full raises it again.
/// </summary>
internal sealed class AbandonedAlarms(Action<WriteRequest> submit)
{
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromSeconds(3);

    /// <summary>
    /// When to clear each alarm. An alarm that has never named a member belongs to an operator, and has no entry.
    /// </summary>
    private readonly SortedList<ulong, Instant> _clearAt = [];

    /// <summary>Followers take turns too, because one can become the leader after a member has left the list.</summary>
    public void Turn(Instant now, bool leads, IReadOnlyList<Alarm> alarms, MemberBoard members)
    {
        for (var place = _clearAt.Count - 1; place >= 0; place--)
        {
            if (!alarms.Contains(new Alarm(_clearAt.GetKeyAtIndex(place), AlarmKind.NoSpace)))
            {
                _clearAt.RemoveAt(place);
            }
        }
        for (var place = 0; place < alarms.Count && alarms[place].Kind == AlarmKind.NoSpace; place++)
        {
            Watch(now, leads, alarms[place], members);
        }
    }

    private void Watch(Instant now, bool leads, Alarm alarm, MemberBoard members)
    {
        var owner = members.List?.Members.FirstOrDefault(member => member.PublicId == alarm.Member);
        var isWatched = _clearAt.TryGetValue(alarm.Member, out var due);
        if (owner is not null && (!isWatched || members.RecentView?.KeepingUp.Contains(owner.Id) != false))
        {
            _clearAt[alarm.Member] = now + AbsenceMax;
        }
        else if (isWatched && leads && now >= due)
        {
            _clearAt[alarm.Member] = now + AbsenceMax;
            submit(new Clearing(alarm));
        }
    }

    /// <summary>The result is not needed, because an alarm that stays becomes due again.</summary>
    private sealed class Clearing(Alarm alarm) : WriteRequest(CommandWriter.AlarmChange(alarm, raises: false))
    {
        public override void Applied(Outcome outcome, OrderedStore store)
        {
        }

        public override void Fail(Failure failure)
        {
        }
    }
}
