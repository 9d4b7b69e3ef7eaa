<cib admin_epoch="0" epoch="10" num_updates="1" validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="3" uname="node3"/>
      <node id="remote7" uname="remote7" type="remote"/>
    </nodes>
    <resources>
      <primitive id="remote7" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="remote7-params">
          <nvpair id="remote7-params-reconnect_interval" name="reconnect_interval" value="60s"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="rsc1" type="fence_dummy" class="stonith">
            <lrm_rsc_op id="rsc1_last_0" operation_key="rsc1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="13:8:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;13:8:7:11111111-2222-3333-4444-555555555555" call-id="1" rc-code="7" op-status="0" interval="0"/>
          </lrm_resource>
          <lrm_resource id="remote7" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="remote7_last_0" operation_key="remote7_migrate_from_0" operation="migrate_from" crm_feature_set="3.16.1" transition-key="31:8:0:11111111-2222-3333-4444-555555555555" transition-magic="0:1;31:8:0:11111111-2222-3333-4444-555555555555" call-id="7" rc-code="1" op-status="0" interval="0"/>
            <lrm_rsc_op id="remote7_last_failure_0" operation_key="remote7_migrate_from_0" operation="migrate_from" crm_feature_set="3.16.1" transition-key="37:1:0:11111111-2222-3333-4444-555555555555" transition-magic="0:1;37:1:0:11111111-2222-3333-4444-555555555555" call-id="7" rc-code="1" op-status="0" interval="0" last-rc-change="1718452700"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="remote7" uname="remote7" in_ccm="true" node_fenced="1718452700">
      <lrm id="remote7">
        <lrm_resources>
          <lrm_resource id="rsc6:4" type="dummy" class="systemd">
            <lrm_rsc_op id="rsc6:4_last_0" operation_key="rsc6:4_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:8:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;4:8:0:11111111-2222-3333-4444-555555555555" call-id="3" rc-code="0" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
