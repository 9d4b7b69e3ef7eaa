<cib admin_epoch="0" epoch="10" num_updates="1" validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-priority-fencing-delay" name="priority-fencing-delay" value="15s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="rsc2" class="ocf" provider="heartbeat" type="VirtualDomain">
        <meta_attributes id="rsc2-meta">
          <nvpair id="rsc2-meta-remote-node" name="remote-node" value="guest3"/>
        </meta_attributes>
      </primitive>
      <primitive id="rsc5" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="rsc5-meta">
          <nvpair id="rsc5-meta-priority" name="priority" value="100"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="rsc1" type="fence_dummy" class="stonith">
            <lrm_rsc_op id="rsc1_last_0" operation_key="rsc1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="17:4:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;17:4:7:11111111-2222-3333-4444-555555555555" call-id="1" rc-code="7" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="rsc2" type="VirtualDomain" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="rsc2_monitor_10000" operation_key="rsc2_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="38:4:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;38:4:0:11111111-2222-3333-4444-555555555555" call-id="3" rc-code="0" op-status="0" interval="10000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="guest3" uname="guest3" in_ccm="true">
      <lrm id="guest3">
        <lrm_resources>
          <lrm_resource id="rsc5" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="rsc5_monitor_10000" operation_key="rsc5_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="24:7:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;24:7:0:11111111-2222-3333-4444-555555555555" call-id="3" rc-code="0" op-status="0" interval="10000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
