using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Requests;

namespace Synod.Simulation.Load;

/// <summary>A write for whose answer no client waits.</summary>
internal sealed class UnaskedWrite(byte[] command) : WriteRequest(command)
{
    public override void Applied(Outcome outcome, OrderedStore store)
    {
    }

    public override void Fail(Failure failure)
    {
    }
}
