using System.Globalization;
using Synod.Engine;

namespace Synod.Hosting.Audit;

/// <summary>
/// Records how the members change, also without a request, as with discovery. Every node does so, because the node that
/// proposes such a change can stop before it learns the outcome.
/// </summary>
internal sealed class MemberAudit(AuditTrail trail, IReadOnlyList<Member> members)
{
    private readonly AuditClient _node = new(trail, "node", null, "");
    private IReadOnlyList<Member> _known = members;

    /// <summary>Records the differences to the last list. One thread at a time may call it.</summary>
    public void Learned(IReadOnlyList<Member> now)
    {
        foreach (var gone in _known.Where(old => !now.Any(member => IsSame(member, old))))
        {
            _node.Record("MemberRemoved", SubjectOf(gone), AuditResult.Done);
        }
        foreach (var member in now)
        {
            var old = _known.FirstOrDefault(old => IsSame(member, old));
            if (old is null || old.IsLearner != member.IsLearner || !old.PeerUrls.SequenceEqual(member.PeerUrls))
            {
                _node.Record(old is null ? "MemberAdded" : "MemberChanged", SubjectOf(member), AuditResult.Done);
            }
        }
        _known = now;
    }

    private static bool IsSame(Member one, Member other) => one.PublicId == other.PublicId;

    private static AuditObject SubjectOf(Member member) =>
        AuditObject.Of("member", member.PublicId.ToString("x", CultureInfo.InvariantCulture))
            .And("name", member.Name).And("url", string.Join(',', member.PeerUrls))
            .And("role", member.IsLearner ? "learner" : "voter");
}
