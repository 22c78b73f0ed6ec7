using Synod.Paxos;
using Synod.Paxos.Drivers;

namespace Synod.Simulation.Library;

/// <summary>A list of all commands that have run. It shows the judge each state that it reaches.</summary>
internal sealed class ListMachine(ListJudge judge, int paddingBytes) : IStateMachine
{
    public Value List { get; private set; }

    public static Value Extend(Value list, Value entry) => new((byte[])[.. list.Span, .. entry.Span]);

    public Value Apply(Value command)
    {
        List = Extend(List, command);
        judge.Observe(List);
        return List;
    }

    public Value Save() => Extend(new Value(new byte[paddingBytes]), List);

    public void Restore(Value state)
    {
        List = new Value(state.Bytes[paddingBytes..]);
        judge.Observe(List);
    }
}
