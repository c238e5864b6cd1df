/** The gossipsub configuration, built from the constants in `limits.ts`. */
import type { GossipsubOpts } from '@chainsafe/libp2p-gossipsub'
import { createTopicScoreParams, type TopicScoreParams } from '@chainsafe/libp2p-gossipsub/score'
import { toString as asText } from 'uint8arrays/to-string'
import * as limits from '../limits.ts'

export const TOPIC_SCORE: TopicScoreParams = createTopicScoreParams({
  topicWeight: 1,
  // Message rates differ between peers and networks, so only invalid messages are scored. The other score parameters only need to be valid.
  timeInMeshWeight: 0,
  firstMessageDeliveriesWeight: 0,
  meshMessageDeliveriesWeight: 0,
  meshFailurePenaltyWeight: 0,
  invalidMessageDeliveriesWeight: limits.REJECT_WEIGHT,
  invalidMessageDeliveriesDecay: limits.REJECT_DECAY,
})

export const SETTINGS: Partial<GossipsubOpts> = {
  globalSignaturePolicy: 'StrictSign',
  // Every Grapevine peer speaks gossipsub; floodsub neighbours would get a copy of everything.
  fallbackToFloodsub: false,
  // A peer alone in its swarm publishes to no subscribers, which is no error.
  allowPublishToZeroTopicPeers: true,
  ignoreDuplicatePublishError: true,
  emitSelf: false,
  // Overridden per message: see FLOOD_MESSAGE_BYTES.
  floodPublish: false,
  // Encodes a message once for all recipients.
  batchPublish: true,
  doPX: false,
  directPeers: [],
  asyncValidation: false,
  // A delayed message must not block the next one. All messages go through the same steps, so they are still validated in order of arrival.
  awaitRpcHandler: false,
  awaitRpcMessageHandler: false,
  idontwantMinDataSize: limits.FLOOD_MESSAGE_BYTES + 1,
  idontwantMaxMessages: limits.MAX_FRAME_MESSAGE_IDS,
  // Recognises duplicates by publisher and sequence number, to avoid verifying their signature again. Only verified messages are cached.
  fastMsgIdFn: (message) => `${latin1(message.from)}|${latin1(message.seqno)}`,
  heartbeatInterval: limits.HEARTBEAT_MS,
  mcacheLength: limits.HISTORY_HEARTBEATS,
  mcacheGossip: limits.HISTORY_GOSSIP_HEARTBEATS,
  gossipsubIWantFollowupMs: limits.FETCH_MS,
  seenTTL: limits.SEEN_MS,
  D: limits.MESH_DEGREE,
  Dlo: limits.MESH_DEGREE_LOW,
  Dhi: limits.MESH_DEGREE_HIGH,
  Dscore: limits.MESH_DEGREE_SCORE,
  Dout: limits.MESH_DEGREE_OUTBOUND,
  Dlazy: limits.MESH_DEGREE_LAZY,
  maxInboundStreams: limits.MAX_GOSSIP_STREAMS,
  maxOutboundStreams: limits.MAX_GOSSIP_STREAMS,
  // Parameters never travel over a relay.
  runOnLimitedConnection: false,
  maxInboundDataLength: limits.MAX_GOSSIP_FRAME_BYTES,
  maxOutboundBufferSize: limits.MAX_GOSSIP_BACKLOG_BYTES,
  maxTopicBytesPerPeer: limits.MAX_SUBSCRIPTION_BYTES,
  decodeRpcLimits: {
    maxSubscriptions: limits.MAX_FRAME_SUBSCRIPTIONS,
    maxMessages: limits.MAX_FRAME_MESSAGES,
    maxControlMessages: limits.MAX_FRAME_CONTROLS,
    maxIhaveMessageIDs: limits.MAX_FRAME_MESSAGE_IDS,
    maxIwantMessageIDs: limits.MAX_FRAME_MESSAGE_IDS,
    maxIdontwantMessageIDs: limits.MAX_FRAME_MESSAGE_IDS,
    maxPeerInfos: limits.MAX_FRAME_PEERS,
  },
  scoreThresholds: {
    gossipThreshold: limits.GOSSIP_THRESHOLD,
    publishThreshold: limits.PUBLISH_THRESHOLD,
    graylistThreshold: limits.GRAYLIST_THRESHOLD,
    acceptPXThreshold: 0,
    opportunisticGraftThreshold: 0,
  },
  scoreParams: {
    // Peers in one lab or on one machine share an IP address. Penalising that would silently cut them off.
    IPColocationFactorWeight: 0,
    behaviourPenaltyWeight: limits.REJECT_WEIGHT,
    behaviourPenaltyThreshold: limits.FORGIVEN_SLIPS,
    behaviourPenaltyDecay: limits.REJECT_DECAY,
    retainScore: limits.SCORE_MEMORY_MS,
  },
}

function latin1(bytes: Uint8Array | undefined): string {
  return bytes === undefined ? '' : asText(bytes, 'latin1')
}
