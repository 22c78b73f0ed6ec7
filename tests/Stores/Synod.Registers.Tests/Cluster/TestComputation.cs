using System.Text;
using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A transaction that writes nothing, and remembers the states with which it has ended.</summary>
internal sealed class TestComputation(bool isReadOnly, params string[] keys)
    : ComputeRequest([.. keys.Select(static key => Value.FromText(key).Bytes)])
{
    private IReadOnlyList<RegisterView> _states = [];

    /// <summary>Whether it keeps its registers for now.</summary>
    public bool IsBusy { get; set; }

    public bool HasEnded { get; private set; }

    public string FirstText => Encoding.UTF8.GetString(_states[0].Payload.GetValueOrDefault().Span);

    /// <summary>Only a lock tells the next version.</summary>
    public bool HasLocked => _states.All(static state => state.NextVersion != 0);

    public override bool IsReadOnly => isReadOnly;

    public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
    {
        _states = states;
        return null;
    }

    public override void Done() => HasEnded = true;

    public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");

    internal override bool IsComputing(IReadOnlyList<RegisterView> states) => IsBusy;
}
