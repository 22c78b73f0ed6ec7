using System.Buffers.Binary;
using System.Globalization;
using Synod.Protocol.Etcd.Http2;

namespace Synod.LoadGenerator;

/// <content>Handles the frames of the server.</content>
internal sealed partial class LoadConnection
{
    private void Take(FrameHeader header, ReadOnlySpan<byte> payload, long now)
    {
        if (_openHeaders.StreamId != 0 && header.Type != FrameType.Continuation)
        {
            throw new Http2ProtocolException("a header block was not finished");
        }
        switch (header.Type)
        {
            case FrameType.Data:
                TakeData(header, payload, now);
                break;
            case FrameType.Headers:
                _openHeaders = header;
                _headerBlock.SetLength(0);
                TakeHeaderPart(header, FrameReader.Content(header, payload), now);
                break;
            case FrameType.Continuation:
                if (_openHeaders.StreamId == 0 || _openHeaders.StreamId != header.StreamId)
                {
                    throw new Http2ProtocolException("a CONTINUATION frame without a header block");
                }
                TakeHeaderPart(header, payload, now);
                break;
            case FrameType.RstStream:
                TakeReset(header.StreamId, FrameReader.Number(header, payload), now);
                break;
            case FrameType.Settings when !header.Has(FrameFlags.Ack):
                TakeSettings(payload);
                break;
            case FrameType.Ping when !header.Has(FrameFlags.Ack):
                _output.Append(new FrameHeader(payload.Length, FrameType.Ping, FrameFlags.Ack, 0), payload);
                break;
            case FrameType.WindowUpdate when header.StreamId == 0:
                _sendWindow += FrameReader.Number(header, payload) & int.MaxValue;
                break;
            case FrameType.GoAway:
                throw GoAwayFailure(payload);
            case FrameType.PushPromise:
                throw new Http2ProtocolException("a PUSH_PROMISE frame although push is disabled");
            default:
                // Unknown frame types must be ignored (RFC 9113, §4.1). Acknowledgements, priorities and the windows of
                // streams are not needed.
                break;
        }
    }

    private void TakeSettings(ReadOnlySpan<byte> payload)
    {
        _settings.Apply(payload);
        if (_settings.StreamsMax < _slots.Capacity)
        {
            throw new LoadFailure(
                $"{Endpoint.Authority} accepts {_settings.StreamsMax} concurrent requests on a connection, " +
                $"not {_slots.Capacity}: use more connections");
        }
        if (_settings.StreamWindowBytes < _run.Messages.LongestBytes)
        {
            throw new LoadFailure(
                $"{Endpoint.Authority} has an initial window of {_settings.StreamWindowBytes} bytes, " +
                $"but a request has {_run.Messages.LongestBytes}: use smaller values");
        }
        _output.Append(new FrameHeader(0, FrameType.Settings, FrameFlags.Ack, 0), []);
        _encoder ??= new RequestHeaderEncoder(Endpoint.Authority, _settings.HeaderTableBytes);
        _settingsSeen = true;
    }

    private void TakeData(FrameHeader header, ReadOnlySpan<byte> payload, long now)
    {
        // Flow control includes the padding (RFC 9113, §6.9.1).
        _receivedSinceUpdate += payload.Length;
        if (_receivedSinceUpdate > ConnectionWindowBytes / 2)
        {
            SendWindowUpdate(_receivedSinceUpdate);
            _receivedSinceUpdate = 0;
        }
        var slot = _slots.Find(header.StreamId);
        if (slot == StreamSlots.NotFound)
        {
            return;
        }
        _slots.SeeBody(slot, FrameReader.Content(header, payload));
        if (header.Has(FrameFlags.EndStream))
        {
            Finish(slot, now);
        }
    }

    private void TakeHeaderPart(FrameHeader header, ReadOnlySpan<byte> part, long now)
    {
        var isLast = header.Has(FrameFlags.EndHeaders);
        if (!isLast || _headerBlock.Length > 0)
        {
            if (_headerBlock.Length + part.Length > HeaderBlockBytesMax)
            {
                throw new Http2ProtocolException($"a header block of more than {HeaderBlockBytesMax} bytes");
            }
            _headerBlock.Write(part);
            if (!isLast)
            {
                return;
            }
            part = _headerBlock.GetBuffer().AsSpan(0, (int)_headerBlock.Length);
        }
        var opened = _openHeaders;
        _openHeaders = default;
        var slot = _slots.Find(opened.StreamId);
        if (slot == StreamSlots.NotFound)
        {
            // No request waits for these headers, but they still change the header table.
            var ignored = new ResponseHead();
            _decoder.Decode(part, ref ignored);
            return;
        }
        _decoder.Decode(part, ref _slots.Head(slot));
        if (opened.Has(FrameFlags.EndStream))
        {
            Finish(slot, now);
        }
    }

    private void TakeReset(int stream, uint code, long now)
    {
        var slot = _slots.Find(stream);
        if (slot != StreamSlots.NotFound)
        {
            _run.Failed("stream reset: " + Http2Error.Name(code), now);
            _slots.Close(slot);
        }
    }

    private void Finish(int slot, long now)
    {
        ref var head = ref _slots.Head(slot);
        if (head.GrpcStatus == 0 && head.HttpStatus == 200)
        {
            _run.Succeeded(_slots.Started(slot), now, _slots.IsMissing(slot));
        }
        else if (head.GrpcStatus != ResponseHead.Absent)
        {
            var name = GrpcStatusNames.Of(head.GrpcStatus);
            _run.Failed(head.GrpcMessage is null ? name : name + ": " + head.GrpcMessage, now);
        }
        else
        {
            _run.Failed(
                head.HttpStatus is 200 or ResponseHead.Absent
                    ? "a response without grpc-status"
                    : "HTTP status " + head.HttpStatus.ToString(CultureInfo.InvariantCulture),
                now);
        }
        _slots.Close(slot);
    }

    private LoadFailure GoAwayFailure(ReadOnlySpan<byte> payload)
    {
        const int FixedBytes = 8;
        if (payload.Length < FixedBytes)
        {
            throw new Http2ProtocolException("a GOAWAY frame that is too short");
        }
        var code = Http2Error.Name(BinaryPrimitives.ReadUInt32BigEndian(payload[4..]));
        var detail = System.Text.Encoding.ASCII.GetString(payload[FixedBytes..]);
        return new LoadFailure($"{Endpoint.Authority} sent GOAWAY: {code}{(detail.Length > 0 ? ", " + detail : "")}");
    }
}
