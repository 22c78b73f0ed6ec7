using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Transactions;
using Synod.Contracts;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// Runs calls of a batch at one moment: those of one command on several keys, or those of a pipeline.
/// </summary>
internal sealed class BatchTransaction : ICallGroup
{
    private readonly CommandBatch _batch;

    /// <summary>Takes as many whole commands from the first calls as one transaction can have.</summary>
    public BatchTransaction(CommandBatch batch, List<IKeyCall> waiting, int count)
    {
        (_batch, Calls) = (batch, waiting.GetRange(0, count));
        var sequences = default(List<KeySequence>);
        while (!Calls.TrueForAll(static call => call.IsRead) && CountFitting(out sequences) is var fitting
            && fitting < Calls.Count)
        {
            while (Calls[fitting].ContinuesCommand)
            {
                fitting--;
            }
            // The first command always fits: it only reads, or it names each key once.
            fitting = Math.Max(fitting, PipelineOrder.EndOfCommand(Calls, 0));
            Calls.RemoveRange(fitting, Calls.Count - fitting);
            sequences = null;
        }
        IsOneCommand = PipelineOrder.EndOfCommand(Calls, 0) == Calls.Count;
        Request = sequences is null ? Reads.Of(this) : new Changes(this, sequences) { Waits = IsOneCommand };
    }

    public List<IKeyCall> Calls { get; }

    public RegisterRequest Request { get; }

    public bool IsOneCommand { get; }

    public Retry Retry { get; private set; }

    /// <summary>The other failures concern only one of the commands, or only their sum, and nothing is done.</summary>
    public static bool ConcernsAll(RegisterFailure failure) =>
        failure is RegisterFailure.Unknown or RegisterFailure.NoQuorum or RegisterFailure.NotServing;

    private int CountFitting(out List<KeySequence> sequences)
    {
        var byKey = new Dictionary<ReadOnlyMemory<byte>, KeySequence>(Calls.Count, KeyComparer.Instance);
        sequences = new List<KeySequence>(Calls.Count);
        for (var i = 0; i < Calls.Count; i++)
        {
            if (!byKey.TryGetValue(Calls[i].Key, out var sequence))
            {
                byKey.Add(Calls[i].Key, sequence = new KeySequence(_batch));
                sequences.Add(sequence);
            }
            if (!sequence.TryAdd(Calls[i]))
            {
                return i;
            }
        }
        return Calls.Count;
    }

    private void Fail(RegisterFailure failure)
    {
        if (IsOneCommand || ConcernsAll(failure))
        {
            Calls.ForEach(call => call.TakeFailure(failure));
        }
        else
        {
            Retry = Retry.WithoutTransaction;
        }
        _batch.RequestEnded();
    }

    private sealed class Changes(BatchTransaction owner, List<KeySequence> sequences) : ChangesRequest(
        sequences.ConvertAll(static sequence => sequence.Calls[0].Key), ChangesOf(sequences))
    {
        public override bool Accepts(ReadOnlySpan<byte> outcome) => outcome is [not (byte)'-', ..];

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted)
        {
            if (!hasCommitted && !owner.IsOneCommand)
            {
                owner.Retry = outcomes.Any(WorkShare.IsExceeded) ? Retry.InSmallerGroups : Retry.WithoutTransaction;
                owner._batch.RequestEnded();
                return;
            }
            var error = hasCommitted ? default : outcomes.First(outcome => !Accepts(outcome.Span));
            for (var i = 0; i < sequences.Count; i++)
            {
                var next = 0;
                foreach (var call in sequences[i].Calls)
                {
                    call.TakeAnswer(!hasCommitted ? error
                        : sequences[i].HasOneCall ? outcomes[i] : PartChange.TakeAnswer(outcomes[i], ref next));
                }
            }
            owner._batch.RequestEnded(isShort: outcomes.All(static outcome => outcome.Length <= ThreadPolicy.BytesMax));
        }

        public override void Fail(RegisterFailure failure) => owner.Fail(failure);

        internal override int LengthCreatedBy(ReadOnlySpan<byte> change) => RedisChanges.LengthCreatedBy(change);

        private static List<ReadOnlyMemory<byte>> ChangesOf(List<KeySequence> sequences)
        {
            var share = new WorkShare(sequences.Count(static sequence => !sequence.IsLight));
            return sequences.ConvertAll(
                sequence => sequence.IsLight ? ChangeOf(sequence) : share.Limit(ChangeOf(sequence)));
        }

        private static ReadOnlyMemory<byte> ChangeOf(KeySequence sequence)
        {
            var first = sequence.Calls[0].Command;
            return sequence.HasOneCall ? first.Bytes : PartChange.Encode(
                first.Arguments.Protocol, first.Arguments.Now, null,
                    sequence.Calls.Select(static call => call.Command));
        }
    }

    private sealed class Reads(BatchTransaction owner, RegisterList list, List<int> registerOf)
        : ComputeRequest(list.Registers)
    {
        private IReadOnlyList<RegisterView> _states = [];

        public override bool IsReadOnly => true;

        public override bool ReadsTimeToLive { get; } = owner.Calls.Exists(static c => ((KeyRead)c).ReadsTimeToLive);

        public static Reads Of(BatchTransaction owner)
        {
            var list = new RegisterList(owner.Calls.Count);
            return new Reads(owner, list, owner.Calls.ConvertAll(call => list.Add(call.Key)));
        }

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            _states = states;
            return null;
        }

        public override void Done()
        {
            for (var i = 0; i < registerOf.Count; i++)
            {
                ((KeyRead)owner.Calls[i]).TakeState(_states[registerOf[i]]);
            }
            owner._batch.RequestEnded(isShort: _states.All(static state => KeyRead.IsShortString(state)));
        }

        public override void Fail(RegisterFailure failure) => owner.Fail(failure);
    }
}
