using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Limits;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Connections;

public sealed class PipelineOrderTests : IRegisterNode
{
    private readonly List<RegisterRequest> _running = [];

    public string? Fault => null;

    /// <summary>The expected text has the keys of each round. Those of a transaction are in brackets.</summary>
    [Theory]
    [InlineData(false, "set a 1|set b 1|get c", "abc")]
    [InlineData(false, "set a 1|del l|set b 1", "a lb")]
    [InlineData(false, "get a|unlock l me", "a l")]
    [InlineData(false, "del a|del b|unlock l me", "ab l")]
    [InlineData(false, "set a 1|del a", "a")]
    [InlineData(false, "set a 1|mset b 1 c 1|get d", "a [bc] d")]
    [InlineData(true, "set a 1|set a 2|set b 1|get c|get d|set e 1", "[abcde]")]
    [InlineData(true, "set a 1|set b 1|get c|get d", "a b c d")]
    [InlineData(true, "get a|get b|get a|set c 1", "[ab] c")]
    [InlineData(true, "mset a 1 b 1|set c 1", "[ab] c")]
    [InlineData(true, "set a 1|set b 1|set c 1|mset d 1 e 1|lock a me 1|set f 1", "[abcde] a f")]
    [InlineData(true, "lock a me 1|set b 1|set c 1|mset d 1 a 1", "[abc] [da]")]
    public void A_command_waits_for_those_that_must_be_visible_before_it(
        bool isOrdered, string commands, string expected)
    {
        var batch = new CommandBatch(this, new ByteBudget(1 << 20), isOrdered);
        foreach (var words in commands.Split('|'))
        {
            var command = Command.Of(2, 0, [.. words.Split(' ').Select(Encoding.ASCII.GetBytes)]);
            var function = CommandTable.Find(command.Arguments[0])!;
            if (!SeveralKeys.TryAdd(batch, 0, command, function))
            {
                batch.Add(function.IsRead
                    ? new KeyRead(batch, command.Memory(1), command, function)
                    : (IKeyCall)new KeyChange(batch, command.Memory(1), command, function));
            }
        }
        var rounds = new List<string>();
        while (batch.TryStart())
        {
            rounds.Add(string.Concat(_running.Select(static request => request switch
            {
                TransactionRequest several => $"[{string.Concat(several.Keys.Select(TextOf))}]",
                _ => TextOf(request is ReadRequest read ? read.Key : ((ChangeRequest)request).Key),
            })));
            _running.ForEach(static request => request.Fail(RegisterFailure.NoQuorum));
            _running.Clear();
        }
        Assert.Equal(expected, string.Join(' ', rounds.Where(static round => round != "")));
    }

    [Fact]
    public void No_further_read_starts_while_long_answers_wait_for_an_earlier_command()
    {
        var batch = new CommandBatch(this, new ByteBudget(64 << 20), isOrdered: false);
        foreach (var key in (string[])["a", "b"])
        {
            var command = Command.Of(2, 0, "get"u8.ToArray(), Encoding.ASCII.GetBytes(key));
            batch.Add((IKeyCall)new KeyRead(batch, command.Memory(1), command, CommandTable.Find("get"u8)!));
        }
        Assert.True(batch.TryHold(2 << 20));
        Assert.True(batch.TryStart());
        Assert.Single(_running);
    }

    private static string TextOf(ReadOnlyMemory<byte> key) => Encoding.ASCII.GetString(key.Span);

    void IRegisterNode.Submit(RegisterRequest request) => _running.Add(request);
}
