using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Changes;

/// <summary>
/// Runs commands that one connection has sent together for one key. Unlike a transaction, it answers each command
/// separately: the answer of the change is the sequence of the answers, each as a bulk string.
/// </summary>
internal static class PipelineChange
{
    private const int FirstCommand = 2;

    /// <summary>The name of the change. Its arguments are the key and the commands.</summary>
    public static readonly byte[] Name = "pipeline"u8.ToArray();

    public static CommandSpec[] All =>
        [new("pipeline", -3, false, Execute, KeyPlaces.None) { IsInternal = true, FirstCommand = FirstCommand }];

    private static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        try
        {
            ExecuteEach(register, arguments, reply);
        }
        catch (LimitException)
        {
            // After this outcome, the connection repeats the commands one by one. So the limit fails only its cause.
            throw new AnswerTooLongException();
        }
    }

    private static void ExecuteEach(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var answer = new AnswerBuffer(RespLimits.OutcomeBytesMax);
        for (var i = FirstCommand; i < arguments.Count; i++)
        {
            answer.Clear();
            if (Arguments.AreValid(arguments[i]))
            {
                var command = new Arguments(arguments[i]);
                RedisChanges.Execute(register, command, new ReplyWriter(answer) { Protocol = command.Protocol });
            }
            else
            {
                new ReplyWriter(answer).Error("ERR the command is malformed");
            }
            reply.Bulk(answer.Written);
            register.Refusal = null; // The refused command has changed nothing, and the others are independent.
        }
    }
}
