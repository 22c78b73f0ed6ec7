using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Registers;

namespace Synod.Fuzz.Clients;

/// <summary>The bytes of a Redis client. Commands on keys run on one register, which parses their options.</summary>
internal sealed class RespTarget : FuzzTarget
{
    /// <summary>Each command can allocate a few MiB for a long value.</summary>
    private const int ExecutedMax = 12;

    private const long Now = 1_800_000_000_000;

    private static readonly string[] Scripts =
    [
        "set k 10 ex 100 nx|incrby k 5|incrbyfloat k 1.5|setrange k 2 abc|getrange k 0 -1|getex k pxat 1900000000000",
        "set k \"a\\x41\\n\" get|append k 'it\\'s'|expire k 10 gt|pexpireat k 1900000000000|ttl k|persist k|getdel k",
        "hset k a 1 b 2|hincrby k a 3|hincrbyfloat k b 0.5|hrandfield k -3 withvalues|hscan k 0 match [a-c]* count 5",
        "rpush k a b c a|linsert k before b x|lpos k a rank -1 count 2 maxlen 9|lrem k -1 a|ltrim k 1 -1|lpop k 2",
        "sadd k a b c|srandmember k -5|smismember k a z|sscan k 0 match ?\\\\*|spop k 2",
        "zadd k gt ch 1 a 2 b 3 c|zrange k (1 +inf byscore limit 0 2 withscores|zrangebylex k [a (c|zpopmin k 1",
        "setbit k 9 1|bitcount k 1 -1 bit|bitpos k 0 1|bitfield k overflow sat incrby i5 #2 -99|lcs k k",
        "zadd k 1 a 2 b|zunionstore k 2 k k weights 2 inf|zrangestore k k + - bylex rev|zmpop 1 k max count 2",
    ];

    public override string Name => "resp";

    public override string[] Assemblies => ["Synod.Api.Redis"];

    public override IEnumerable<string> Words =>
    [
        .. CommandTable.All.Where(static each => each.Function is not null).Select(static each => $"\n{each.Name} k "),
        " 9223372036854775807", " -9223372036854775808", " 2147483647", " -2147483648", " 1e308", " -inf", " nan",
        " -1", " keepttl", " rev", " incr", " xx", "\r\n", "$-1\r\n",
    ];

    public override IEnumerable<byte[]> Seeds() =>
    [
        .. Scripts.Select(static script => Encoding.ASCII.GetBytes(script.Replace('|', '\n') + "\r\n")),
        "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n\r\n\r\n*0\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"u8.ToArray(),
    ];

    protected override bool Run(byte[] input)
    {
        var (commands, error) = Parse(input, [input]);
        var (again, errorAgain) = Parse(input, Pieces(input));
        Require(
            error == errorAgain && commands.Select(TextOf).SequenceEqual(again.Select(TextOf)),
            "the commands depend on how the input is split");
        var register = new RegisterView(null, 0, 1, null);
        foreach (var command in commands.Where(IsOnKey).Take(ExecutedMax))
        {
            register = Execute(register, command);
        }
        return error == "" && commands.Count > 0;
    }

    private static string TextOf(Command command) => Encoding.Latin1.GetString(command.Bytes);

    private static bool IsOnKey(Command command) => CommandTable.Find(command.Arguments[0]) is { Function: not null };

    private static (List<Command> Commands, string Error) Parse(byte[] input, IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var (parser, commands, start, end) = (new RespParser(), new List<Command>(), 0, 0);
        foreach (var piece in pieces)
        {
            end += piece.Length;
            ParseStatus status;
            while ((status = parser.Read(input.AsSpan(start..end))) == ParseStatus.Complete)
            {
                if (parser.Count > 0)
                {
                    commands.Add(Command.From(parser, input.AsSpan(start..end), 2 + (commands.Count % 2), Now));
                }
                start += parser.Consumed;
            }
            if (status == ParseStatus.Faulty)
            {
                break;
            }
        }
        return (commands, parser.Error);
    }

    private static RegisterView Execute(RegisterView register, Command command)
    {
        var result = new RedisChanges().Apply(register, command.Bytes);
        if (result.Outcome.IsEmpty || result.Outcome.Span.StartsWith("-ERR a defect"u8))
        {
            throw new FindingException($"{command.Arguments.Name}: {Encoding.Latin1.GetString(result.Outcome.Span)}");
        }
        if (!result.Writes)
        {
            return register;
        }
        Require(result.Expiry != ExpiryChange.Set || result.TimeToLive > TimeSpan.Zero, "an expiry is not ahead");
        return new RegisterView(result.Payload, register.NextVersion, register.NextVersion + 1, result.Expiry switch
        {
            ExpiryChange.Set => result.TimeToLive,
            ExpiryChange.Keep when result.Payload is not null => register.TimeToLive,
            _ => null,
        });
    }
}
